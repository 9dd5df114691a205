//! Networks that fabkube has no record of: others have run them, or the records were deleted.

use crate::actions::Consent;
use crate::files::PARTNER;
use crate::runs::Runner;
use crate::world::World;
use fabkube_diagnostics::Code;
use fabkube_reconcile::progress::Ending;

/// When a member that was later expelled had joined its channel.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Joined {
    AtGenesis,
    Later,
}

impl World {
    /// The volumes of a network with a past that its files do not show: another batch size, a newer
    /// chaincode, and the expulsion of [`PARTNER`].
    pub(crate) fn aged(partner: Joined) -> Self {
        let mut world = Self::default();
        world.files.version = 2;
        world.converge();
        world.files.version = 1;
        world.files.has_partner = true;
        if partner == Joined::AtGenesis {
            world.blocks.insert("one", world.files.config());
        }

        let channel = world.channels.get_mut("one").unwrap();
        channel.config.batch_size = 100;
        channel.has_foreign_change = true;
        channel.expelled.insert(PARTNER.into());
        channel.sequence = 3;

        world.workloads.clear();
        world.secrets.clear();
        world.lose_records();
        world.log = vec![format!("aged, with a partner from {partner:?}")];
        world
    }

    pub(crate) fn lose_records(&mut self) {
        self.records.clear();
        self.has_lost_records = true;
    }

    /// Writes the batch size, the partner and the version of the channel `one` into the files, as
    /// FK0926 says. Returns whether that has changed the files.
    pub(crate) fn accept_channel(&mut self) -> bool {
        let Some(channel) = self.channels.get_mut("one") else {
            return false;
        };
        let old_files = self.files.clone();
        self.files.batch_size = channel.config.batch_size;
        self.files.has_partner = channel.config.members.contains(PARTNER);
        if let Some(committed) = &channel.committed {
            self.files.version = committed.version.parse().unwrap();
        }
        channel.has_foreign_change = false;
        self.files.config() != old_files.config() || self.files.version != old_files.version
    }

    /// Whether a channel has a difference from the files that may date from before its record.
    pub(crate) fn has_unrecorded_difference(&self) -> bool {
        let wanted_definition = self.files.definition();
        let has_difference = self
            .files
            .channels
            .iter()
            .filter_map(|name| self.channels.get(*name))
            .any(|channel| {
                let has_other_definition = channel.committed.as_ref().is_some_and(|committed| {
                    committed.version != wanted_definition.version
                        || committed.collections != wanted_definition.collections
                });
                has_other_definition || channel.config != self.files.config()
            });
        self.has_lost_records && has_difference
    }
}

#[test]
fn an_aged_channel_gets_no_block_until_the_files_have_caught_up() {
    for runner in [Runner::Person, Runner::Operator] {
        let mut world = World::aged(Joined::AtGenesis);
        let height = world.channels["one"].height;
        for _ in 0..2 {
            let ending = world.run(runner, Consent::Given, &mut ());
            let Some(Ending::Refused(plan)) = ending else {
                panic!("{ending:?}");
            };
            let codes: Vec<_> = plan.problems().map(|problem| problem.code).collect();
            assert_eq!(codes, [Code::ChannelDrift; 2]);
        }

        assert!(world.accept_channel());
        world.converge();
        assert_eq!(world.channels["one"].height, height);

        // From now on, the partner is an ordinary new member.
        world.files.has_partner = true;
        let ending = world.run(runner, Consent::Withheld, &mut ());
        assert!(matches!(ending, Some(Ending::Done)), "{ending:?}");
    }
}

#[test]
fn a_run_without_consent_leaves_none_for_the_next() {
    let mut world = World::aged(Joined::Later);
    for runner in [Runner::Person, Runner::Operator, Runner::Person] {
        world.run(runner, Consent::Withheld, &mut ());
        assert!(!world.channels["one"].config.members.contains(PARTNER));
    }
    world.run(Runner::Person, Consent::Given, &mut ());
    assert!(world.channels["one"].config.members.contains(PARTNER));
}
