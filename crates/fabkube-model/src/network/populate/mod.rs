//! The Jobs of `render --populate`, which set up a new network with published images. They only add
//! what is missing. Their scripts are in templates/populate.

pub mod chaincodes;
pub mod channels;
pub mod elsewhere;
mod endorsers;
mod instantiation;
pub mod steps;
