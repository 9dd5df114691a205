//! Gives each channel of a chaincode its keys, and groups the channels by version. Channels with
//! the same version share their packages and servers, so they must have the same code.

use crate::context::Context;
use fabkube_diagnostics::{Code, Place};
use fabkube_network::{Chaincode, Channel, CreatedBy, Install, PackageContent};
use fabkube_project::network_file::{ChaincodeChannelEntry, ChaincodeEntry};
use fabkube_yaml::Spanned;
use std::path::{Component, Path, PathBuf};

/// The version of a chaincode that sets none, as in PIVT's charts.
const DEFAULT_VERSION: &str = "1.0";

/// An item of a chaincode's `channels`, with what it inherits.
pub(super) struct Item {
    pub written: Spanned<ChaincodeChannelEntry>,
    /// The chaincode's keys in this channel.
    pub keys: ChaincodeEntry,
}

/// One version of a chaincode in network.yaml.
pub(super) struct Version<'a> {
    pub number: Spanned<String>,
    /// The chaincode with the `image` and the `path` of this version.
    pub entry: Spanned<ChaincodeEntry>,
    /// The channels that have this version.
    pub items: Vec<&'a Item>,
}

impl Version<'_> {
    /// The item that has its own `image` beside the chaincode's `path`, if there is one. That
    /// folder has the sources of other code, so it can only provide indexes.
    pub(super) fn item_with_foreign_path(&self) -> Option<&Item> {
        self.items.iter().copied().find(|item| {
            item.written.image.is_some() && item.written.path.is_none() && item.keys.path.is_some()
        })
    }
}

/// The channels that a chaincode lists, each once; without a list, the network's only application
/// channel. `None` if the list is missing although there are several, which is reported.
pub(super) fn read_items(
    cx: &Context<'_>,
    entry: &Spanned<ChaincodeEntry>,
    channels: &[Channel],
) -> Option<Vec<Item>> {
    let written_items = match &entry.channels {
        Some(written_items) => written_items.clone(),
        None => implied_items(cx, entry, channels)?,
    };

    let mut items: Vec<Item> = Vec::new();
    for written in written_items {
        let name = &written.name;
        if let Some(earlier) = items.iter().find(|item| item.written.name == *name) {
            let message = format!(
                "the chaincode `{}` lists the channel `{name}` twice",
                entry.name
            );
            let help = "remove one of them: a channel has only one definition of a chaincode";
            let places = [&name.place, &earlier.written.name.place];
            cx.report_at_both(Code::DuplicateChaincode, places, message, help);
            continue;
        }
        let keys = entry.in_channel(&written);
        items.push(Item { written, keys });
    }
    Some(items)
}

fn implied_items(
    cx: &Context<'_>,
    entry: &Spanned<ChaincodeEntry>,
    channels: &[Channel],
) -> Option<Vec<Spanned<ChaincodeChannelEntry>>> {
    let names: Vec<&str> = channels
        .iter()
        .filter(|channel| channel.created_by != CreatedBy::SystemBlock)
        .map(|channel| channel.name.as_str())
        .collect();
    if let [first_name, _, ..] = names[..] {
        let message = format!(
            "the chaincode `{}` has no `channels`, but the network has several",
            entry.name
        );
        let help = format!(
            "list those that run it, such as `channels: [{first_name}]`; the channels are `{}`",
            names.join("`, `")
        );
        cx.report_at(
            Code::UnknownChaincodeChannel,
            &entry.name.place,
            message,
            help,
        );
        return None;
    }

    let item_for = |name: &str| {
        let item = ChaincodeChannelEntry {
            name: Spanned::new(name.to_owned(), entry.place.clone()),
            ..ChaincodeChannelEntry::default()
        };
        Spanned::new(item, entry.place.clone())
    };
    Some(names.into_iter().map(item_for).collect())
}

/// Groups the `items` of a chaincode by version, in their order. A chaincode without items has its
/// own version. `None` if it is unclear which code a channel gets, which is reported.
pub(super) fn group<'a>(
    cx: &Context<'_>,
    entry: &Spanned<ChaincodeEntry>,
    items: &'a [Item],
) -> Option<Vec<Version<'a>>> {
    if report_empty_values(cx, entry, items) {
        return None;
    }
    let new_version = |keys: &ChaincodeEntry, items| Version {
        number: version_number(keys, &entry.place),
        entry: Spanned::new(keys.clone(), entry.place.clone()),
        items,
    };
    if items.is_empty() {
        return Some(vec![new_version(entry, Vec::new())]);
    }

    let mut versions: Vec<Version<'a>> = Vec::new();
    let mut is_clear = true;
    for item in items {
        if !check_has_own_code(cx, entry, item) {
            is_clear = false;
            continue;
        }
        let number = version_number(&item.keys, &entry.place);
        match versions.iter_mut().find(|version| version.number == number) {
            Some(version) => {
                is_clear &= check_same_code(cx, version, item);
                version.items.push(item);
            }
            None => versions.push(new_version(&item.keys, vec![item])),
        }
    }
    is_clear.then_some(versions)
}

fn version_number(keys: &ChaincodeEntry, place_of_default: &Place) -> Spanned<String> {
    keys.version
        .clone()
        .unwrap_or_else(|| Spanned::new(DEFAULT_VERSION.to_owned(), place_of_default.clone()))
}

/// Reports each empty `version`, `image` and `path`, and returns whether there was one. Such a
/// value may come from an unset variable in CI, and the default could stop a running chaincode.
fn report_empty_values(cx: &Context<'_>, entry: &ChaincodeEntry, items: &[Item]) -> bool {
    let mut has_empty_value = false;
    for keys in items.iter().map(|item| &item.keys).chain([entry]) {
        for (key, value) in [
            ("version", &keys.version),
            ("image", &keys.image),
            ("path", &keys.path),
        ] {
            if let Some(value) = value
                && value.is_empty()
            {
                let message = format!("`{key}` of the chaincode `{}` is empty", entry.name);
                let help = "if the value comes from a variable, set that variable; to unset the \
                            key, write `null`";
                cx.report_at(Code::UnclearChaincodeCode, &value.place, message, help);
                has_empty_value = true;
            }
        }
    }
    has_empty_value
}

/// Whether an item with another version than the chaincode says which code that is. Otherwise, a
/// channel that is held back would get the code of the chaincode's newer version.
fn check_has_own_code(cx: &Context<'_>, entry: &Spanned<ChaincodeEntry>, item: &Item) -> bool {
    let written = &item.written;
    let chaincode_version = version_number(entry, &entry.place);
    let inherits_code = written.image.is_none()
        && written.path.is_none()
        && (entry.image.is_some() || entry.path.is_some());
    let Some(own_version) = &written.version else {
        return true;
    };
    if !inherits_code || *own_version == chaincode_version {
        return true;
    }

    let message = format!(
        "`{}` has version {own_version} of the chaincode `{}`, but would get the code of version \
         {chaincode_version}",
        written.name, entry.name
    );
    let help = format!("write the `image` or the `path` of version {own_version} beside it");
    cx.report_at(
        Code::UnclearChaincodeCode,
        &own_version.place,
        message,
        help,
    );
    false
}

/// Whether an item has the same `image` and `path` as the other channels of its `version`.
fn check_same_code(cx: &Context<'_>, version: &Version<'_>, item: &Item) -> bool {
    let folder_of = |keys: &ChaincodeEntry| {
        let path = keys.path.as_ref()?;
        Some(without_dots(path.value.as_ref()))
    };
    let key = if version.entry.image != item.keys.image {
        "image"
    } else if folder_of(&version.entry) != folder_of(&item.keys) {
        "path"
    } else {
        return true;
    };

    let first_item = version.items[0];
    let message = format!(
        "version {} of the chaincode `{}` has different {key}s in `{}` and `{}`",
        version.number, version.entry.name, first_item.written.name, item.written.name
    );
    let help = "channels with the same version share their code: give them the same `image` and \
                `path`, or give one of them another `version`";
    let place_of = |item: &Item| {
        let own_or_inherited = item.keys.channel_keys().get(key).copied().cloned();
        own_or_inherited.unwrap_or_else(|| item.written.place.clone())
    };
    let places = [&place_of(item), &place_of(first_item)];
    cx.report_at_both(Code::UnclearChaincodeCode, places, message, help);
    false
}

/// A path without `.` and `NAME/..`, so that two spellings of a folder are equal.
fn without_dots(path: &Path) -> PathBuf {
    let mut plain_path = PathBuf::new();
    for component in path.components() {
        match component {
            Component::CurDir => {}
            Component::ParentDir if plain_path.file_name().is_some() => {
                plain_path.pop();
            }
            _ => plain_path.push(component),
        }
    }
    plain_path
}

/// The folder from which fabkube or the peers build a version; `None` if it has an image, or if no
/// org installs it.
pub(super) fn sources_of(version: &Version<'_>, installs: &[Install]) -> Option<Spanned<PathBuf>> {
    installs
        .iter()
        .find_map(|install| match (&install.content, &version.entry.path) {
            (PackageContent::Source { path: folder, .. }, _) => Some(Spanned::new(
                without_dots(&folder.path),
                folder.place.clone(),
            )),
            (PackageContent::Service { .. }, Some(path)) if version.entry.image.is_none() => Some(
                Spanned::new(without_dots(path.value.as_ref()), path.place.clone()),
            ),
            _ => None,
        })
}

/// Reports if two of the versions of a chaincode are built from one folder.
pub(super) fn check_separate_sources(cx: &Context<'_>, versions: &[Chaincode]) {
    let mut earlier_sources: Vec<(&str, &Spanned<PathBuf>)> = Vec::new();
    for chaincode in versions {
        let Some(folder) = &chaincode.source_folder else {
            continue;
        };
        if let Some((earlier_version, earlier_folder)) =
            earlier_sources.iter().find(|(_, other)| *other == folder)
        {
            let message = format!(
                "versions {earlier_version} and {} of the chaincode `{}` are both built from \
                 `{}`, so each edit changes both",
                chaincode.version,
                chaincode.name,
                folder.display()
            );
            let help = "keep the code of the older version in a folder of its own, and write that \
                        as its `path`; with `runtime: ccaas`, you can also write its `image`";
            let places = [&folder.place, &earlier_folder.place];
            cx.report_at_both(Code::VersionsShareSources, places, message, help);
        }
        earlier_sources.push((&chaincode.version, folder));
    }
}
