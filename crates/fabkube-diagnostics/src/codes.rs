//! The number, the usual severity and the name of each kind of problem. Users see only the number,
//! which is stable and never reused. `docs/reference/problems.md` explains each.

use crate::Severity;
use std::fmt;
use std::str::FromStr;

/// Why a note is shown although others are hidden. The list of codes has these in brackets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shown {
    /// Beside errors, and with `--quiet`, because no later run repeats the note.
    Always,
    /// With `--quiet`, because the note says what a run has written.
    WhenQuiet,
    /// By a render that changes nothing, because the note needs action.
    ByEveryRender,
}

/// Why an error does not stop every command. The list of codes has these in braces.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exemption {
    /// It stops only `check`, `render`, `flow`, `plan` and `apply`. No other command reports it, so that
    /// `status`, backups, repairs and revocations work in an emergency.
    OnlyDeployments,
    /// Beside `OnlyDeployments`: the other commands show it as a warning, because it can mislead
    /// them too.
    WarnsOtherCommands,
    /// Users may allow it like a warning, because the files do not show whether it does harm.
    Allowable,
    /// `--allow` accepts it for one run. `allow` in values.yaml does not, because that would also
    /// accept each later mistake of this kind.
    AllowableOnce,
}

macro_rules! codes {
    ($(
        $number:ident $severity:ident $name:ident
        $([$($shown:ident),+])? $({$($exemption:ident),+})?
    )*) => {
        /// The kind of a problem. It is printed and parsed as its number, such as `FK0101`.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum Code {
            $(#[doc = stringify!($number)] $name,)*
        }

        impl Code {
            /// Every code, in the order of their numbers.
            pub const ALL: &'static [Code] = &[$(Code::$name),*];

            /// The usual severity of a problem with this code.
            pub fn severity(self) -> Severity {
                match self { $(Code::$name => Severity::$severity),* }
            }

            /// Whether a note with this code is shown in a case that hides other notes.
            pub fn is_shown(self, case: Shown) -> bool {
                let cases: &[Shown] = match self { $(Code::$name => &[$($(Shown::$shown),+)?]),* };
                cases.contains(&case)
            }

            /// Whether an error with this code has an exemption.
            pub fn has(self, exemption: Exemption) -> bool {
                let exemptions: &[Exemption] = match self {
                    $(Code::$name => &[$($(Exemption::$exemption),+)?]),*
                };
                exemptions.contains(&exemption)
            }

            fn number(self) -> &'static str {
                match self { $(Code::$name => stringify!($number)),* }
            }
        }
    };
}

// The gaps are retired numbers, which must not be used again.
codes! {
    // Reading files.
    FK0101 Error InvalidYaml
    FK0102 Error FileNotFound
    FK0103 Error WrongType
    FK0104 Error UnknownKey
    FK0105 Warning IgnoredKey
    FK0106 Error DuplicateKey
    FK0107 Warning OverriddenKey
    FK0108 Warning MergeOverridesKeys
    FK0109 Warning SeveralDocuments
    FK0110 Error InvalidSet
    FK0111 Error InvalidAlias
    FK0112 Warning PivtSetting
    FK0113 Error InvalidLockFile
    FK0114 Note FilesInSubfolder
    FK0115 Warning UnreadFile
    FK0117 Note NoChannel
    FK0118 Error UnsafePath

    // The network.
    FK0201 Error NoOrgs
    FK0202 Error DuplicateDomain
    FK0203 Error MissingDomain
    FK0204 Error InvalidOrgName
    FK0205 Error UnlikelyCount
    FK0206 Error UnnamedNode
    FK0207 Error InvalidCommonName
    FK0208 Error InvalidNodeName
    FK0209 Error DuplicateNode
    FK0210 Error InvalidNameTemplate
    FK0211 Error InvalidKubernetesName
    FK0212 Error InvalidSetting
    FK0213 Error UnknownFabricVersion
    FK0214 Error NameCollision
    FK0215 Error UnknownOrgOrNode
    FK0216 Error InvalidQuantity
    FK0217 Error UnusableSetting
    FK0218 Error NamespaceOptionPerOrg
    FK0219 Error OrgInTwoNamespaces
    FK0220 Error LoopbackAddress
    FK0221 Error AmbiguousHost
    FK0222 Error UnknownHost
    FK0223 Warning UnknownHostInDomain
    FK0224 Error InvalidAddress
    FK0225 Warning GuessedOrderer
    FK0226 Note UnknownPatchRelease [ByEveryRender]
    FK0227 Error InvalidImage
    FK0230 Error InvalidChannelName
    FK0231 Error DuplicateChannel
    FK0232 Error AmbiguousChannelNames
    FK0233 Error UnknownProfile
    FK0234 Error UnusableProfile
    FK0235 Error UnsupportedCapability
    FK0236 Error NoOrdererCapabilities
    FK0237 Error UnknownChannelOrg
    FK0238 Error NotAMember
    FK0239 Error InvalidConfigName
    FK0240 Error InvalidPolicy
    FK0241 Error MissingPolicies
    FK0242 Warning NoEndorsementPolicy
    FK0243 Warning PolicyNamesOutsider
    FK0244 Error NoAnchorPeer
    FK0245 Warning MissingSubPolicies
    FK0247 Error InvalidBrokers
    FK0248 Note AmbiguousBrokers
    FK0249 Warning TooFewBrokers
    FK0250 Error UnknownOrdererType
    FK0251 Error NoConsenters
    FK0252 Error DuplicateConsenter
    FK0253 Error IncompleteConsenter
    FK0254 Error MixedConsenter
    FK0255 Error WrongConsenterPath
    FK0256 Error ConsenterOutsideOrgs
    FK0257 Error NoOrdererAddresses
    FK0258 Error InvalidNumber
    FK0259 Error InvalidBatchSize
    FK0260 Warning DurationWithoutUnit
    FK0261 Error ConsensusConflict
    FK0263 Error NeedsCapability
    FK0264 Error ConflictWithV3
    FK0265 Error IncompleteBftOptions
    FK0266 Note NeedlessConsenters
    FK0268 Error SystemNamespace
    FK0269 Warning WrongServiceNamespace
    FK0270 Error DuplicateOrg
    FK0271 Error IncompleteOrg
    FK0272 Error UnknownMspType
    FK0273 Error InvalidSkipAsForeign
    FK0274 Error IncompleteAnchorPeer
    FK0275 Warning GuessedAnchorPeer
    FK0276 Error DuplicateMspId
    FK0277 Error MspWithTwoIds
    FK0278 Error ChannelNotSelected
    FK0279 Error WrongChannelCommand
    FK0280 Error UnsupportedKey
    FK0281 Error RemovedInFabric3
    FK0282 Warning TxRemovesPolicies
    FK0283 Warning NoTls
    FK0284 Error NotOneSystemChannel
    FK0285 Error NeedsSystemChannel
    FK0286 Error SeveralSoloOrderers
    FK0287 Error UnsupportedRuntime
    FK0288 Warning DockerInPeers
    FK0289 Error FabricTooOld
    FK0290 Error ManagedSetting
    FK0291 Warning UnknownCoreKey
    FK0292 Error UnknownOrdererKey
    FK0293 Error ReservedName
    FK0295 Error SharedCouchDb
    FK0296 Warning PodSecurityLevel
    FK0297 Error InapplicableSetting

    // Keys and certificates.
    FK0300 Note GuessedChannelName
    FK0301 Error MissingKeys
    FK0302 Error KeysElsewhere
    FK0303 Error ChangedCa
    FK0304 Error ChangedConsenterKey
    FK0305 Error BlockNamesMissingKey
    FK0306 Error UnreadableCertificate
    FK0307 Error MissingPrivateKey
    FK0308 Error CaCannotIssue
    FK0309 Error UnknownIssuer
    FK0310 Error NodeNotValidToday
    FK0311 Warning NotValidToday
    FK0312 Error OrdererLacksSan
    FK0313 Warning PeerLacksSans
    FK0314 Error InvalidSubjectName
    FK0316 Warning IgnoredMspFile
    FK0317 Warning NodeOusDiffer
    FK0330 Error KeyMismatch
    FK0331 Error UnsupportedKeyType
    FK0332 Error InvalidCa
    FK0333 Error MissingKeyUsages
    FK0334 Error OlderThanCa
    FK0335 Error RefusedIdentity
    FK0336 Error OuWithUnknownCa
    FK0337 Error MspWithoutAdmins
    FK0338 Error MspWithoutCa
    FK0341 Warning WrongRole
    FK0342 Note KeysNotGenerated
    FK0343 Note OrphanedKeys [ByEveryRender]
    FK0344 Note OnlyCertificates
    FK0345 Warning CaExpiresSoon
    FK0347 Warning PinnedConsenter
    FK0350 Error RootNotSelfSigned
    FK0360 Warning OldCaInChannels
    FK0362 Error KeyInCertificateFile
    FK0363 Warning ExpiresSoon
    FK0370 Error RevokedButNeeded
    FK0371 Error InvalidCrl
    FK0372 Warning OldKeyNotRevoked
    FK0373 Error UserDiffers
    FK0374 Error CannotRevoke
    FK0375 Warning UnsealedKeys
    FK0376 Error SealingFailed
    FK0377 Error NoBackupKey
    FK0378 Error CaPartlyReplaced
    FK0379 Warning CaBeingReplaced
    FK0385 Warning KeyCountsTwice
    FK0386 Warning KeysInReplaced

    // Channels.
    FK0401 Error BlocksElsewhere
    FK0402 Error MissingBlock
    FK0403 Error ChangedBlock
    FK0404 Error NotAGenesisBlock
    FK0405 Error BlockOfOtherChannel
    FK0407 Error BlockWithOtherCas
    FK0408 Error MissingMsp
    FK0409 Error MissingCertificate
    FK0410 Warning MissingOuCertificate
    FK0411 Error UnrecognizedAdmins
    FK0412 Error ConsenterLacksSan
    FK0413 Warning TwoMspFolders
    FK0414 Error BlockNamesOldBrokers
    FK0415 Note PeersDoNotJoin
    FK0416 Error RolesWithoutNodeOus
    FK0417 Error UnresolvableBlockHosts
    FK0418 Error ChannelMayRun
    FK0420 Error CannotInspect
    FK0421 Warning UndecodablePart
    FK0422 Note UnknownFields
    FK0430 Error NotAChannelConfig
    FK0431 Error OrderersRefuse
    FK0432 Note PartUnchanged
    FK0433 Warning OrgLeavesChannel
    FK0434 Error NotAConfigUpdate
    FK0435 Error AlreadySigned
    FK0436 Error ProposalDoesNotFit
    FK0437 Error UndoesRevocation
    FK0438 Error BreaksChannel
    FK0439 Warning MayBreakChannel

    // Templates.
    FK0501 Error TemplateFailed
    FK0502 Error InvalidRenderedYaml
    FK0503 Error NotAnObject
    FK0504 Error UnusedTemplate
    FK0505 Error DuplicateObject
    FK0506 Note LargeObject [ByEveryRender]
    FK0507 Error ObjectTooLarge
    FK0520 Error InvalidPatch
    FK0521 Error ForbiddenPatch
    FK0522 Warning UnusedPatch

    // Commands and their output.
    FK0601 Error UnknownName
    FK0602 Error FileExists
    FK0603 Error ProjectLocked
    FK0604 Warning KeysNotIgnored
    FK0605 Error NoSecretStore
    FK0606 Error KeyInPublicText

    // Exposure, and other workloads.
    FK0700 Error PortNotAllocated
    FK0701 Error DuplicateEndpoint
    FK0702 Error InvalidNodePorts
    FK0703 Note NoExternalHost
    FK0704 Error InvalidExternalHost
    FK0705 Error RangesWithoutBalancer
    FK0706 Error RouteWithoutTls
    FK0707 Error RouteWithoutGateway
    FK0708 Error ChangedMeanwhile
    FK0709 Error ExternalHostTaken
    FK0710 Error AliasForOwnNode
    FK0716 Error DuplicateHost
    FK0718 Error PortsLost
    FK0720 Error FabricCaWithoutKeys
    FK0721 Error UnsupportedByFabricCa
    FK0722 Warning UnknownFabricCaKey
    FK0723 Warning CliLacksTools
    FK0730 Error ProfileWithoutPeers
    FK0731 Error ProfileNotExposed
    FK0740 Error NoMetrics
    FK0741 Warning AlertsWithoutMetrics
    FK0744 Warning PrometheusRefusesTls
    FK0745 Warning PasswordInLog
    FK0763 Error InvalidBackupSettings
    FK0764 Error PartialOrdererRestore
    FK0765 Warning DatabaseNotInBackup
    FK0767 Error UnusableBackup
    FK0768 Warning BackupStoreWithoutTls
    FK0770 Warning ImageVersionDiffers
    FK0771 Warning NoArmImages
    FK0772 Error NoFabkubeImage
    FK0773 Warning SizeLimitsDisagree
    FK0774 Warning ContradictorySetting
    FK0775 Note ExternalCouchDbLimit

    // Chaincodes.
    FK0801 Error InvalidChaincodeName
    FK0802 Error DuplicateChaincode
    FK0803 Error InvalidChaincodeOrg
    FK0804 Error UnknownChaincodeChannel
    FK0805 Error InvalidEndorsement
    FK0806 Error UnbuildableSources
    FK0808 Error LinkInSources
    FK0809 Warning EndorserOutsideChannel
    FK0811 Error InvalidCollection
    FK0812 Error MissingRuntime
    FK0813 Error InvalidServerName
    FK0814 Warning UnusedChaincode
    FK0815 Error UnsupportedLegacyPolicy
    FK0816 Error ChaincodeNotSelected
    FK0817 Error K8sBuilderRefuses
    FK0818 Warning ChaincodeBesideKeys
    FK0819 Warning MayLackDocker
    FK0822 Error KeysInChaincode
    FK0823 Warning CannotEndorse
    FK0824 Warning NoLifecycle
    FK0826 Error DockerOnOpenShift
    FK0830 Warning CollectionLacksPeers
    FK0831 Error MissingMemberOnly {OnlyDeployments}
    FK0832 Warning InvalidIndex
    FK0833 Warning NoChaincodeServer
    FK0834 Error UnclearChaincodeCode
    FK0835 Error VersionsShareSources {OnlyDeployments}

    // Several companies, and running networks.
    FK0903 Warning RenamedVolumes
    FK0906 Error BlockForOtherNamespace
    FK0910 Error MissingSharedBlock
    FK0911 Warning UnreachableForPartners
    FK0912 Error InternalAddresses
    FK0913 Error KeyInExport
    FK0914 Error InvalidImport
    FK0915 Error ImportConflict
    FK0916 Error UnreachableExternalNode
    FK0917 Error NewTrust
    FK0918 Warning PartnerShutOut
    FK0919 Warning CompanyCanHaltBft
    FK0920 Error OtherNetwork
    FK0921 Error ImmutableVolume
    FK0922 Error ObjectRejected
    FK0923 Error ChangeNotPermitted
    FK0924 Error UpgradeSkipsStage
    FK0925 Error WrongSequence
    FK0926 Error ChannelDrift
    FK0927 Error Damage
    FK0928 Error NoConsent
    FK0929 Error OperatorDiffers
    FK0930 Error ForbiddenRedirect
    FK0931 Warning AlikeMspIds
    FK0932 Warning BlockWithoutOwnOrg
    FK0933 Error ClockSkew
    FK0934 Error HelmRelease
    FK0937 Warning DisputedOrderer
    FK0938 Note UnknownFollowedMember

    // Any subject. A new code takes the next number.
    FK1006 Error RestoreWithoutNamespace
    FK1011 Error UnknownEnvironment
    FK1012 Error NeedsEnvironment
    FK1013 Error KeysOutsideEnvironments
    FK1014 Error SharedNamespace
    FK1015 Error SharedEnvironmentKey
    FK1016 Error OtherEnvironmentAddress
    FK1017 Error SharedBackupStore
    FK1020 Warning OutdatedTemplate
    FK1021 Error InvalidMetadata
    FK1022 Error TrackedSecrets
    FK1024 Error OtherManifests
    FK1025 Warning AddressNotAConsenter
    FK1026 Warning UnknownConsortium
    FK1027 Warning IdleNodes
    FK1030 Error SharedKey
    FK1031 Error UnconfirmedBackupKey
    FK1045 Error OutdatedFiles
    FK1050 Warning RecipientsDiffer
    FK1051 Warning MissingInClone
    FK1052 Warning FabricCaSealed
    FK1053 Warning MissingBackupProof
    FK1055 Error MergeConflict
    FK1056 Error GeneratedFileConflict
    FK1057 Error MergeSidesDisagree
    FK1058 Warning PortAssignedTwice
    FK1060 Error NeedsSeveralAdmins
    FK1065 Error DuplicateNameInPod
    FK1066 Warning MountWithoutVolume
    FK1067 Error UndeployableChaincode {Allowable}
    FK1068 Warning UnworkableChannel
    FK1075 Warning UnreadableRepository
    FK1076 Warning TrackedSourcesLeftOut
    FK1077 Error CiWouldLoseKeys
    FK1078 Note KeysEndWithJob [ByEveryRender]
    FK1079 Note BlockDiffers [Always]
    FK1080 Error UnusableBlock
    FK1081 Error InputFileGone {OnlyDeployments, AllowableOnce}
    FK1082 Warning CanEnrollAgain
    FK1083 Error ReplacedKey
    FK1084 Error CannotAdopt
    FK1090 Error StaleSecret
    FK1091 Error RestoreNeedsSecret
    FK1093 Error UnrecordedChannel
    FK1095 Warning AmbiguousRange
    FK1096 Note BlockForExistingKeys
    FK1097 Error MarkedBackup
    FK1098 Warning EndorsersOutsideCollection
    FK1099 Note RemovalNeedsApply [Always]
    FK1100 Error ForeignRights
    FK1101 Warning ForeignRightsInBlock
    FK1105 Warning UnusedImport
    FK1106 Error SameOrdererAddress
    FK1110 Note DraftReplaced [WhenQuiet]
    FK1111 Warning ExportOfReplacedDraft
    FK1112 Note CertificateLacksSan [ByEveryRender]
    FK1113 Note KeptCertificateLifetime
    FK1114 Note KeysInOutputFile [WhenQuiet]
    FK1115 Note CouchDbWithoutClass [ByEveryRender]
    FK1116 Error InvalidFabricValue
    FK1117 Warning UnknownFabricVariable
    FK1118 Warning TrialPodRefused
    FK1119 Note UnusedGenesisBlock
    FK1120 Warning RemovedOrgIsMember
    FK1121 Warning LeftoverObject
    FK1122 Error HarmfulEdit [Always, ByEveryRender] {OnlyDeployments, AllowableOnce}
    FK1123 Note OrgKeepsName [ByEveryRender]
    FK1124 Warning KeptBlockMissing
    FK1125 Error MemberLacksPolicy
    FK1127 Warning WrongDiscoveryPort
    FK1128 Error IgnoredSourcesIncluded {OnlyDeployments}
    FK1129 Note AuditorAnchorPeers
    FK1130 Error DeletedClaim
    FK1131 Error UnloadedLedger
    FK1132 Error ConsenterNeedsTwoEdits
    FK1133 Note LockLacksOrderer [Always]
    FK1134 Warning SignerLeftFiles
    FK1135 Warning BackupsImpossible
    FK1136 Warning Ed25519NeedsCapability
    FK1137 Error UnreadableMark
    FK1140 Error CollectionChangesHands
    FK1141 Error UncheckedPrivateData
    FK1142 Error PurgeBreaksRebuild
    FK1150 Error EmptyCollectionsFile {OnlyDeployments}
    FK1151 Warning CollectionAdmitsNoClient
    FK1152 Note CollectionNeedsAllPeers
    FK1160 Error MixedStateDatabases {OnlyDeployments, Allowable}
    FK1175 Error ExportNotChosen
    FK1180 Error NotText
    FK1190 Error MisreadAmazonUrl {OnlyDeployments}
    FK1191 Note FaultyPatchRelease [ByEveryRender]
    FK1192 Warning VolumeNotGrown
    FK1200 Error UnreadText {OnlyDeployments, WarnsOtherCommands}
    FK1201 Note SkippedTemplate [ByEveryRender]
    FK1202 Warning GuessedSystemProfile
    FK1203 Warning ClashingBudget
    FK1220 Error PrivateDataLoss {AllowableOnce}
    FK1221 Error MemberBeforeClosing
    FK1222 Warning SnapshotPeerLacksData
    FK1230 Error ForeignNamespace {OnlyDeployments}
    FK1231 Error DeletedAdmin {OnlyDeployments, AllowableOnce}
    FK1232 Error ClientsNotEnforced {OnlyDeployments}
    FK1233 Error DatabaseNotChosen
    FK1250 Error OtherFabkube {OnlyDeployments}
    FK1251 Warning UnknownFabkubeCommit
    FK1252 Error UnusableBase
    FK1253 Error UnknownEffect
    FK1260 Error CaNeedsRenewal
    FK1261 Error RenewalWouldCountTwice
    FK1262 Error RenewalBreaksConsenter
    FK1290 Error CommittedVersionDown
    FK1291 Warning OutdatedImport
    FK1292 Warning MissingChaincode
    FK1310 Error ChangedRole
    FK1311 Error PeerNamedOrderer {OnlyDeployments, Allowable}
    FK1312 Error BlocksRejected {OnlyDeployments}
    FK1313 Warning ClientsCanSignBlocks
    FK1314 Note ShortenedName
    FK1315 Error IngressWithoutPassthrough {OnlyDeployments}
    FK1320 Error UnknownPlugin {OnlyDeployments}
    FK1321 Error KeyOfNewerPatch {OnlyDeployments, Allowable}
    FK1322 Error ExpiredCaInChannel {AllowableOnce}
    FK1323 Error KeysInManifestFile {Allowable}
    FK1324 Error MisnamedFile {OnlyDeployments, WarnsOtherCommands, Allowable}
    FK1325 Error MisspeltNetworkKey {OnlyDeployments, WarnsOtherCommands, Allowable}
    FK1326 Warning ExportWithoutDatabase
    FK1327 Warning UnknownTemplateExtension
    FK1328 Error StuckPlan
    FK1329 Warning ForeignFields
    FK1330 Warning BlockStreamLimit
    FK1331 Error DeletedUser {OnlyDeployments, Allowable}
    FK1332 Error ExchangedVolumes {OnlyDeployments, AllowableOnce}
    FK1333 Error RenamedNetwork {OnlyDeployments, AllowableOnce}
    FK1334 Error UnconfirmedRecipients
    FK1335 Error OutdatedLockFile
    FK1336 Error InvalidPipeline
    FK1337 Error EditedPipeline
    FK1338 Warning PipelineWithoutRenewal
}

impl Code {
    /// Whether `--allow` accepts an error with this code.
    pub fn is_allowable_error(self) -> bool {
        self.has(Exemption::Allowable) || self.has(Exemption::AllowableOnce)
    }
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.number())
    }
}

impl FromStr for Code {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let number = text.to_ascii_uppercase();
        Code::ALL
            .iter()
            .copied()
            .find(|code| code.number() == number)
            .ok_or_else(|| {
                format!(
                    "unknown code `{text}`: codes look like `{}`",
                    Code::InvalidYaml
                )
            })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn codes_are_sorted_and_round_trip() {
        assert!(Code::ALL.windows(2).all(|w| w[0].number() < w[1].number()));
        for code in Code::ALL {
            assert_eq!(code.to_string().parse(), Ok(*code));
        }
    }
}
