//! The variables for the scripts in templates/job, which a Job runs if fabkube's image is unknown.
//! Each script describes the lines of the variables that it reads.

pub mod chaincodes;
mod channels;
pub mod elsewhere;
mod endorsers;
mod instantiation;
pub mod variables;
