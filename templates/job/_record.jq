# The record of a channel says what was last carried out. It maps each subject, such as
# `/Channel/Orderer BatchSize` or `chaincode assets`, to a list of digests: one after a change, and
# those of both sides during it. `none` stands for a value that does not exist. Further subjects:
#   value of SUBJECT      the digest of the JSON that these scripts read from the channel
#   identity of SUBJECT   if this is unchanged, a change of SUBJECT needs no update
#   version V of NAME     this version of a chaincode has run
#   value of chaincode NAME awaited
#                         the sequence with which other companies have yet to commit the definition
#   retired keys of MSP   a number that grows with each revocation and each new CA
#   format                digests of different formats cannot be compared
#   unfinished            `fabkube apply` has begun a change
#
# Functions with the parameter $record take a channel of network.json as their input.

# Turns the lines `DIGEST,DIGEST SUBJECT` of a ConfigMap into a record. `print_record` is the reverse.
def parse_record:
  [split("\n")[] | capture("^(?<value>[^ ]+) (?<key>.+)") | .value /= ","] | from_entries;

def print_record: [to_entries[] | "\(.value | join(",")) \(.key)\n"] | add;

# The digests that a record has for a subject; `["none"]` if it lacks the subject.
def recorded($record; $subject): $record[$subject] // ["none"];

def is_changed($record; $subject): recorded($record; $subject) != [.digests[$subject] // "none"];

# The subjects of the configuration whose digests differ between the files and the record.
def edited_subjects($record): [.parts[].subject as $subject | select(is_changed($record; $subject)) | $subject];

# Whether the files add a subject, and it has never had another value.
def is_added($record; $subject):
  .digests[$subject] and recorded($record; $subject) - [.digests[$subject]] == ["none"];

# The name of the chaincode that a subject belongs to, or null.
def chaincode_of: capture("^(value of )?chaincode (?<name>[^ ]+)").name // null;

# The subject with the package ID that fabkube has approved for an org.
def package_subject($name; $msp_id):
  "value of chaincode \($name) package of \($msp_id)" | gsub("[^A-Za-z0-9 /.:_()-]"; "?");

def is_history: startswith("version ");

# The record that a new channel starts with.
def first_record:
  .start as $start | .digests + $start
  | delpaths($start | keys | map(["identity of \(.)"]))
  | with_entries(select(.key | (chaincode_of or is_history) | not) | .value |= [.]);

# Adds the digests of the files for one chaincode, or with null for everything else.
def announced($record; $chaincode):
  .digests as $wanted
  | reduce ($record + $wanted | keys[] | select(chaincode_of == $chaincode and (is_history | not)))
      as $subject ($record; .[$subject] = (recorded($record; $subject) + [$wanted[$subject] // "none"] | unique));

# The record after the files are carried out: their digests, and the versions that have run.
def finished($record):
  ($record | with_entries(select(.key | is_history))) + (.digests | map_values([.]));

# Like `finished`, but keeps what the record says about these chaincodes, which are not committed yet.
def finished_except($record; $names):
  def is_kept: .key | chaincode_of // capture("^version .* of (?<name>[^ ]+)$").name // null | IN($names[]);
  (finished($record) | with_entries(select(is_kept | not))) + ($record | with_entries(select(is_kept)));

# The sequence after $committed, if `fabkube apply` has approved the files' definition of a chaincode with
# it, and waits for other companies. Otherwise nothing.
def awaited_sequence($record; $name; $committed):
  ($committed.sequence // 0) + 1 | select(tostring | IN($record["value of chaincode \($name) awaited"][]?));

# The orgs that have revoked or replaced keys since these files were written.
def newer_keys($record):
  .digests | to_entries[] | select(.key | startswith("retired keys of "))
  | select((.value | tonumber) < ([$record[.key][]? | tonumber?] | max))
  | .key | ltrimstr("retired keys of ");

# Whether a subject gets a new value although its chaincode may keep its version.
def keeps_version($record; $subject; $chaincode):
  def is_known($key): .digests[$key] | IN(recorded($record; $key)[]);
  "value of chaincode \($chaincode.name)" as $value
  | (is_known($subject) | not)
    and ($record[$chaincode.history] or is_known($value) or ($record[$subject] and $record[$value] == null));

# Why the Job cannot change a subject of a chaincode, or nothing if it can.
def chaincode_obstacle($record; $subject):
  # A chaincode that the files no longer have stays defined.
  (.chaincodes[] | select(.name == ($subject | chaincode_of))) as $chaincode
  | if $chaincode.needs_new_version and keeps_version($record; $subject; $chaincode) then
      "this Fabric needs a new version for that"
    elif is_added($record; $subject) then empty
    elif $subject | contains(" collection ") then "a collection can only be added"
    else $chaincode.risk // empty end;

# Whether a definition that waits for other companies shuts outsiders out of a collection. The committed
# one may not, so a new member has to wait too.
def may_close_collection($record):
  any(.chaincodes[]; $record["value of chaincode \(.name) awaited"]
    and any(.definition.collections[]?; .member_only_read or .member_only_write));

# Why the Job cannot change a subject (possibly ""), or nothing if it can.
def obstacle($record; $subject):
  (first(.parts[] | select(.subject == $subject)) // null) as $part
  | [.parts[] | select(.is_org).subject as $org | select($subject | startswith($org + " ")) | $org] as [$org]
  | "identity of \($subject)" as $identity
  | if $subject | chaincode_of then chaincode_obstacle($record; $subject)
    # For example, a consenter has a renewed certificate for the same key.
    elif .digests[$identity] and (is_changed($record; $identity) | not) then empty
    elif ($subject | startswith("peers of ")) and is_added($record; $subject) then empty
    elif $part.is_org and may_close_collection($record) then "a chaincode with a closed collection waits for approvals"
    elif $org and is_added($record; $org) and is_added($record; $subject) then empty
    elif $part then $part.risk // empty
    else "" end;

# The edits that the Job must leave to `fabkube apply`, in words. Of the members, it refuses only a
# change of the orderers.
def refused_edits($record):
  [ ($record + .digests | keys[] | select(test("^(value of|identity of|version|retired keys) ") | not)) as $subject
    | select(is_changed($record; $subject))
    | {subject: ({"the first block": "the genesis block", "the members": "the orderers that join the channel"}[$subject]
         // $subject),
       reason: obstacle($record; $subject)} ]
  # Neighbors with the same reason name it once.
  | (.[:3] | [range(length) as $index | .[$index + 1].reason as $next | .[$index]
    | .subject + (if .reason | IN("", $next) then "" else " (\(.reason))" end)] | join(", "))
    + (if length > 3 then " and \(length - 3) more" else "" end);

# Whether the files have an edit that no update may be able to make: a fatal one, another MSP ID,
# another address of a consenter, or another consensus type with other consenters. Digests cannot
# tell more, but `fabkube plan` can.
def is_doubtful($record):
  (($record | keys) - (.digests | keys)) as $removed | ((.digests | keys) - ($record | keys)) as $added
  | [(.digests | keys[]) as $subject | select(is_changed($record; $subject)) | $subject] as $changed
  | .is_fatal
    or ($changed - $added | map(select(startswith("identity of /Channel/Orderer consenter "))) != [])
    or ([$removed, $added | map(select(startswith("retired keys of "))) | length] | min > 0)
    or (is_changed($record; "/Channel/Orderer ConsensusType")
      and ($removed + (if .is_bft then $added else $changed end) | map(select(contains(" consenter "))) != []));

# The collections that the files have dropped from their chaincodes.
def removed_collections($record):
  ($record | to_entries[] | select(.value | index("none") | not).key) as $subject
  | select(.digests[$subject] == null and any(.chaincodes[]; .name == ($subject | chaincode_of)))
  | $subject | capture(" collection (?<name>.+)").name;
