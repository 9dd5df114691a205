---
# Source: job/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: sample-job-scripts
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: sample
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: sample
    fabkube/job: sample
  annotations:
    kustomize.toolkit.fluxcd.io/substitute: disabled
data:
  _chaincodes.sh: |
    # Installs chaincodes, and approves and commits their definitions. Fabric 1.4 instantiates them.

    # Installs each package of `org` on each of its peers.
    install_packages() {
      local address index id file chaincode=''
      for index in $(fact org.packages); do
        id=$(fact "org.packages.$index.id")
        file=$files/$(fact "org.packages.$index.file")
        chaincode=${id%%:*}
        for address in $(fact org.peers); do
          await "the peer at $address did not install $id" install_package "$address" "$id" "$file"
        done
      done
    }

    # Installs a package on a peer, unless the peer has it. Usage: install_package ADDRESS ID FILE
    install_package() {
      local installed
      if has instantiates; then
        installed=$(reuse_list "$1" packages peer_at "$1" chaincode list --installed)
        [[ $installed != *"Name: ${2/:/, Version: },"* ]] || return 0
        peer_at "$1" chaincode install "$3"
      else
        installed=$(reuse_list "$1" packages peer_at "$1" lifecycle chaincode queryinstalled)
        [[ $installed != *"Package ID: $2,"* ]] || return 0
        peer_at "$1" lifecycle chaincode install "$3"
      fi
      forget_lists "$1"
    }

    # Prints the channel's definition as JSON; `{}` if it has none. Usage: query_committed ADDRESS
    query_committed() {
      local answer
      if has instantiates; then
        query_instantiated "$1"
      elif answer=$(peer_at "$1" lifecycle chaincode querycommitted --channelID "$channel" \
        --name "$chaincode" --output json 2>&1); then
        echo "$answer"
      elif [[ $answer == *"is not defined"* ]]; then
        echo '{}'
      else
        fail "$answer"
      fi
    }

    # Prints the version that Fabric 1.4 has instantiated, as JSON; `{}` if there is none.
    # Usage: query_instantiated ADDRESS
    query_instantiated() {
      local answer
      answer=$(peer_at "$1" chaincode list --instantiated --channelID "$channel") || return
      jq -Rs --arg name "$chaincode" 'capture("Name: \($name), Version: (?<version>[^,]+)") // {}' <<<"$answer"
    }

    # Sets its caller's `committed` to the channel's definition, and `org` and `address` to the peer that has
    # answered.
    read_committed() {
      for org in $(fact chaincode.orgs); do
        for address in $(fact org.peers); do
          if committed=$(query_committed "$address"); then return; fi
        done
      done
      return 1
    }

    # Reads the channel's definition, and stops if the files must not replace it. Sets its caller's variables:
    #   committed     the definition
    #   current       its sequence, or 0
    #   is_wanted     whether it is that of the files
    #   unapproved    its `lacking_approvals`
    #   instantiated  what Fabric 1.4 has left, if that matters for `Init`
    compare_definition() {
      local org='' address findings calls_init found obstacle
      read_committed || return

      instantiated='{}'
      if has lists_instantiated && has chaincode.definition.init_required; then
        instantiated=$(query_instantiated "$address")
      fi
      findings=$(get 'chaincode | ($committed | definition) as $found
        | ($committed.sequence | numbers) // 0, .definition == $found, line(lacking_approvals($committed)),
          calls_init_again($committed; $instantiated; $network.instantiates), $found' \
        --argjson committed "$committed" --argjson instantiated "$instantiated")
      {
        read -r current
        read -r is_wanted
        IFS= read -r unapproved
        read -r calls_init
        read -r found
      } <<<"$findings"
      [[ $calls_init == false ]] || upgrade_arguments >/dev/null

      [[ $is_wanted == false && $found != null ]] || return 0
      check_origin "chaincode $chaincode" "$found"
      # Fabric 1.4 always calls Init.
      obstacle=$(with_record 'chaincode | .definition.init_required |= (. or $network.instantiates)
        | definition_obstacle($record; $committed)' --argjson committed "$committed")
      [[ -z $obstacle ]] || stop "$obstacle"
    }

    # Prints the input of `Init` for an upgrade. Stops if the files have no `upgradeArguments`.
    upgrade_arguments() {
      has chaincode.upgrade || stop "Fabric calls \`Init\` again, on the chaincode's data: write \
    $(fact chaincode.setting_for_upgrade), or arguments with which \`Init\` keeps the data"
      fact chaincode.upgrade
    }

    # Stops if an edited chaincode must not replace the channel's definition. Peers are asked this early
    # only about an edit, because they may need a restart before they answer.
    check_chaincode() {
      local committed='' current is_wanted unapproved instantiated
      has chaincode.orgs || return 0
      if [[ $(with_record '"chaincode \($chaincode)" as $it | $record[$it] and is_changed($record; $it)') == true ]]; then
        await "no peer returned the definition" compare_definition
      fi
    }

    # Waits for the servers of `chaincode`, and then until it is committed and initialized in `channel`.
    set_up_chaincode() {
      local org='' state=ready
      org=$(fact chaincode.orgs.0)
      [[ -n $org ]] || return 0
      await "the server did not start" reach_servers
      if has channel.is_shared && [[ $(<"$work/$channel.record") == *"\"value of chaincode $chaincode awaited\""* ]]; then
        await "the approvals could not be read" note_if_awaited
        if grep --quiet --no-messages --line-regexp --fixed-strings "$chaincode" "$work/$channel.awaited"; then return; fi
      fi
      await "the definition was not committed or initialized" define
      has chaincode.packages || state='approved, but these peers do not run it'
      say "$channel: $chaincode $(fact chaincode.definition.version) is $state"
    }

    # Adds `chaincode` to $work/CHANNEL.awaited if its definition only waits for other companies. Stops if
    # somebody has replaced one of the approvals that `fabkube apply` has made.
    note_if_awaited() {
      local org='' address committed sequence options=() readiness unapproved lacking state
      read_committed
      sequence=$(with_record 'awaited_sequence($record; $chaincode; $committed)' --argjson committed "$committed")
      [[ -n $sequence ]] || return 0

      add_definition_options
      options+=(--sequence "$sequence")
      read_readiness
      lacking=$(for_each_org chaincode.orgs print_unless_approved)
      [[ -z $lacking ]] || refuse "your approval of sequence $sequence differs from your files"

      lacking=$(jq -r '.approvals | map_values(select(not)) | keys | join(", ")' <<<"$readiness")
      state="it is approved, and \`fabkube apply\` commits it"
      [[ -z $lacking ]] || state="it waits for $lacking, who may have approved something else: see \`fabkube chaincode approvals\`"
      say "$channel: passed over $chaincode $(fact chaincode.definition.version), sequence $sequence: $state"
      echo "$chaincode" >>"$work/$channel.awaited"
    }

    # Appends the definition, without its sequence, to its caller's `options`.
    add_definition_options() {
      append_facts options chaincode.options
      if has chaincode.collections; then options+=("--collections-config=$files/$(fact chaincode.collections)"); fi
    }

    # Sets its caller's `readiness` to the approvals of the definition in `options`, and `unapproved` to its
    # `lacking_approvals`.
    read_readiness() {
      readiness=$(own_peer lifecycle chaincode checkcommitreadiness --channelID "$channel" --output json "${options[@]}")
      unapproved=$(get 'chaincode | lacking_approvals($readiness)' --argjson readiness "$readiness")
    }

    # Fails unless each server of the chaincode accepts connections. This comes first, because peers no
    # longer call the old server after an approval or a commit.
    reach_servers() {
      local address
      for address in $(fact chaincode.servers); do
        timeout 5 bash -c ': <"/dev/tcp/$0"' "${address/://}" ||
          fail "no chaincode server accepts connections at $address yet"
      done
    }

    # Takes the next step towards the definition in the files. Succeeds once none is left.
    define() {
      local committed='' current is_wanted unapproved instantiated sequence options=() readiness lacking
      compare_definition
      # Sequences have no gaps, so a new definition with `sequence: 2` takes two commits.
      sequence=$((current + 1))
      if [[ $is_wanted == true ]]; then
        ((current < $(fact chaincode.sequence))) || sequence=$current
        # After a further commit, a first version would look like an upgrade.
        if ((current == 1 && sequence == 2)); then initialize; fi
      fi
      add_definition_options
      if has instantiates; then
        ((sequence == current)) || instantiate
        return
      fi

      options+=(--sequence "$sequence")
      if ((sequence > current)); then read_readiness; fi
      lacking=$(for_each_org chaincode.orgs print_unless_approved)
      if [[ -n $lacking ]] || ((current > 0 && sequence > current)) || has chaincode.needs_new_version; then
        for_each_org chaincode.orgs check_approvals
      fi
      if [[ -n $lacking ]]; then
        exclusively change_chaincode for_each_org chaincode.orgs approve
        fail "the approvals are not confirmed yet"
      fi
      ((sequence == current)) || commit
      initialize
    }

    # The following functions use the variables of `define`.

    # Runs a command after the record has got the new definition, and the version that it replaces.
    # Subjects have `?` for special characters.
    change_chaincode() {
      write_record 'announced($record; $chaincode)
        + ({"version \($committed.version // empty | gsub("[+]"; "?")) of \($chaincode)": ["ran"]} // {})' \
        --argjson committed "$committed"
      "$@"
    }

    # Prints the name of `org`, unless it has approved the definition with the right package.
    print_unless_approved() {
      local approved
      if [[ ", $unapproved, " == *", $(fact org.msp_id), "* ]]; then
        echo "$org"
      # Fabric 2.0 and 2.1 cannot say which package an org has approved.
      elif ! has chaincode.needs_new_version; then
        approved=$(approved_package "$sequence")
        [[ $approved == "$(fact "chaincode.packages.$org")" ]] || echo "$org"
      fi
    }

    # Prints the ID of the package that `org` has approved, if any. Usage: approved_package SEQUENCE
    approved_package() {
      local answer
      if answer=$(own_peer lifecycle chaincode queryapproved --channelID "$channel" \
        --name "$chaincode" --sequence "$1" --output json 2>&1); then
        if [[ $answer =~ \"package_id\":\ *\"([^\"]+) ]]; then printf '%s\n' "${BASH_REMATCH[1]}"; fi
      elif [[ $answer != *"could not fetch approved"* ]]; then
        ((waited < 60)) || [[ $answer != *"public hash"* ]] || refuse "the peers of $org have lost its approval"
        fail "$answer"
      fi
    }

    # Stops if `org` has approved a package that neither the files nor the record know. Peers outside the
    # files may run it, and would stop endorsing after another approval or definition.
    check_approvals() {
      local recorded approved
      recorded=$(with_record 'recorded($record; package_subject($chaincode; org.msp_id))[]')
      if has chaincode.needs_new_version; then
        if [[ $recorded == none ]] && holds '$found.approvals[org.msp_id]' --argjson found "$committed"; then
          refuse "no record says which package $org has approved"
        fi
      elif [[ $recorded == none ]]; then
        approved=$( ((current == 0)) || approved_package "$current")
        check_package "$approved"
        approved=$(approved_package $((current + 1)))
        check_package "$approved"
      elif ((current == 0)); then
        return 0
      elif approved=$(waited=0 approved_package "$current" 2>&1); then
        check_package "$approved"
      else
        # A new definition is the remedy for a recorded approval that the peers have lost.
        [[ $approved == *"public hash"* ]] || fail "$approved"
      fi
    }

    # Stops unless a package ID is empty, among its caller's `recorded` digests, or in the files, which may
    # have it for another channel.
    check_package() {
      [[ -z $1 || $1 == "$(fact "chaincode.packages.$org")" || $recorded == *"$(digest "$1")"* ]] ||
        holds 'any(org.packages[]; .id == $id)' --arg id "$1" ||
        refuse "$org has approved the package $1, which fabkube has no record of, and other peers may still run it"
    }

    # Approves the definition for `org`, if that is `lacking`. All peers of the org endorse, so that each has
    # the approval's private data without gossip.
    approve() {
      local error=''
      has_line "$lacking" "$org" || return 0
      if ! transact org.endorsers lifecycle chaincode approveformyorg \
        --package-id "$(fact "chaincode.packages.$org")" "${options[@]}"; then
        [[ $error != *"different parameters"* ]] || refuse "the channel has another definition"
        return 1
      fi
      say "$channel: $org has approved $chaincode as sequence $sequence"
    }

    # Commits the definition, and then fails, so that the next attempt reads it back. An org approves when
    # its peers and its server are ready, so the commit waits for the whole project.
    commit() {
      local hint="they may have approved something else: see \`fabkube chaincode approvals\`"
      if has channel.is_followed; then refuse "it is approved, but no member has committed it; $hint"; fi
      has chaincode.committers || refuse "only other companies can commit it; $hint"
      [[ -z $unapproved ]] || fail "$chaincode lacks the approval of $unapproved"
      if has chaincode.is_sent_here; then
        exclusively change_chaincode transact chaincode.committers lifecycle chaincode commit "${options[@]}"
        if ((current > 0)) &&
          [[ $(with_record 'chaincode | is_rollback($record; $committed)' --argjson committed "$committed") == true ]]; then
          say "$channel: $chaincode is committed as a rollback from version $(jq -r .version <<<"$committed")"
        fi
      fi
      fail "$chaincode is not committed yet"
    }

    # Instantiates or upgrades the chaincode in Fabric 1.4, and then fails, so that the next attempt reads
    # it back.
    instantiate() {
      local verb=instantiate input
      input=$(fact chaincode.init)
      if [[ $committed != '{}' ]]; then
        verb=upgrade
        input=$(upgrade_arguments)
      fi
      if has chaincode.is_sent_here; then
        exclusively change_chaincode at_any_orderer chaincode "$verb" --ctor "$input" "${options[@]}"
        # This command cannot wait for its transaction.
        sleep 5
      fi
      fail "$chaincode is not instantiated yet"
    }

    # Calls `Init` if the chaincode requires it and is not initialized yet. A chaincode is initialized if a
    # peer passes a query on to it, whatever it then answers.
    initialize() {
      local org='' input error
      has chaincode.definition.init_required && has chaincode.runner || return 0
      org=$(fact chaincode.runner)
      if error=$(own_peer chaincode query --channelID "$channel" --name "$chaincode" --ctor '{"Args": [""]}' 2>&1) ||
        [[ $error == *"endorsement failure"* && $error != *@(error in simulation|make sure the chaincode)* ]] ||
        [[ $error == *"chaincode stream terminated"* ]]; then
        return
      fi
      # For example, the chaincode's server may not answer yet.
      [[ $error == *"has not been initialized"* ]] || fail "$error"
      if has channel.is_followed; then refuse "no member has initialized it"; fi

      if ((current == 1)) && [[ $instantiated == '{}' ]]; then
        input=$(fact chaincode.init)
      else
        input=$(upgrade_arguments)
      fi
      echo "$error" >&2
      exclusively send_init --name "$chaincode" --ctor "$input"
    }

    # Sends the `Init` transaction, and also succeeds if another came first. Usage: send_init OPTION...
    send_init() {
      transact chaincode.initializers chaincode invoke --isInit "$@" || [[ $error == *"already initialized"* ]]
    }
  _channels.sh: |
    # Creates and updates channels, and joins nodes to them.

    # Runs a command unless `channel` is untouched: its record and its configuration match the files, and no
    # peer was found without its newest block.
    if_touched() {
      [[ -e $work/$channel.untouched ]] || "$@"
    }

    # Stops for whatever a running channel does not allow. It changes nothing.
    check_channel() {
      await "could not read the configuration" check_configuration
      if ! is_finished; then
        for_each_chaincode check_chaincode
      # Only an attempt to set them shows whether a BFT channel has its first anchor peers.
      elif [[ ! -s $scratch/parts.json ]] && ! has channel.first_anchors; then
        touch "$work/$channel.untouched"
      fi
    }

    check_configuration() {
      check_orderers
      compare_configuration
    }

    # Stops if an orderer lacks a channel that is in use. Orderers that do not answer are ignored: one may
    # be down, or know only the administrator's old certificate until it restarts.
    check_orderers() {
      for_each_org channel.ordering_orgs ask_orderers 2>/dev/null || true
      check_empty_orderers
    }

    # Writes a line `address height` for each orderer of an org that answers, and fails if one does not.
    # The height is 0 without the channel.
    ask_orderers() {
      local address answer status=0
      for address in $(fact org.admin_endpoints); do
        if ! answer=$(ask_orderer "$address" "/$channel"); then
          status=1
        elif [[ $answer == null ]]; then
          echo "$address 0"
        else
          echo "$address $(height_in "$answer" || echo 1)"
        fi
      done >"$work/$channel@$org.heights"
      return "$status"
    }

    # Stops if the answers from `ask_orderers` show an orderer without the channel, although it is in use.
    # An empty orderer would forget its votes, or create other blocks, so it only joins a new channel.
    check_empty_orderers() {
      local heights empty
      heights=$(cat /dev/null "$work/$channel"@*.heights)
      empty=$(grep --max-count 1 ' 0$' <<<"$heights") || return 0
      is_recorded || heights+=$'\n'$(ask_other_nodes)
      if is_recorded || grep --quiet --invert-match -e ' [01]$' -e '^$' <<<"$heights"; then
        refuse "the channel is in use, but the orderer at ${empty% *} lacks it"
      fi
    }

    # Prints `address height` for the first peer of each org, and for the consenters of other namespaces, if
    # they have the channel. Metrics would say it too, but only to a key that can also change a log level.
    ask_other_nodes() {
      local org='' asker address peer_root='' own_org answer index
      asker=$(fact channel.ordering_orgs.0)
      get '.first_peers[] as $address | .nodes[] | select(.address == $address)
        | "\(.address) \($files)/\(.root) \(if .namespace == env.NAMESPACE then .org else "" end)"' |
        while read -r address peer_root own_org; do
          org=${own_org:-$asker}
          if [[ -n $own_org ]]; then
            answer=$(joined_channels "$address") || fail_for_missing peer
            has_line "$answer" "$channel" || continue
            answer=$(peer_at "$address" channel getinfo --channelID "$channel")
            echo "$address $(height_in "$answer" || echo 1)"
          # This peer keeps its height from others, but it has joined only after all consenters.
          elif answer=$(peer_at "$address" channel fetch newest /dev/null --channelID "$channel" 2>&1) ||
            [[ $answer == *FORBIDDEN* ]]; then
            echo "$address unknown"
          else
            [[ $answer == *NOT_FOUND* ]] || fail "the peer at $address: $answer"
          fi
        done

      for index in $(fact channel.orderers); do
        has "channel.orderers.$index.is_awaited" || continue
        if answer=$(newest_block "$index" 2>&1); then
          echo "orderer $((${answer##*$'\n'} + 1))"
        else
          # The orderers of a new channel lack it, or have no leader yet.
          [[ $answer == *@(NOT_FOUND|SERVICE_UNAVAILABLE)* ]] || fail "$answer"
        fi
      done
    }

    # Joins the orderers of this namespace to all new channels.
    join_orderers() {
      grep --quiet --line-regexp null /dev/null "$work"/*.record || return 0
      for_channels_in_parallel unless_recorded await_empty_orderers
      await "an orderer did not join" exclusively join_marked_orderers
    }

    # Checks the marks again under the Lease, because `fabkube apply` may change them until a node has joined.
    join_marked_orderers() {
      check_owner
      for_channels_in_parallel unless_recorded for_each_org channel.ordering_orgs join_own_orderers
    }

    await_empty_orderers() {
      await "an orderer did not respond" ask_all_orderers
      await "the nodes did not say whether they have the channel" check_empty_orderers
    }

    ask_all_orderers() {
      for_each_org channel.ordering_orgs ask_orderers || fail_for_missing orderer
    }

    # Sends the genesis block to each orderer of `org` that lacks the channel.
    join_own_orderers() {
      local address height answer
      ask_orderers
      while read -r address height; do
        ((height == 0)) || continue
        if ! answer=$(ask_orderer "$address" '' --form "config-block=@$files/$channel.block" 2>&1); then
          [[ $answer != *"HTTP 400"* ]] || refuse "an orderer rejects the genesis block: $answer"
          fail "$answer"
        fi
        say "$channel: the orderer at $address has joined the channel"
      done <"$work/$channel@$org.heights"
    }

    # Creates and configures `channel` if it is new, sets its first anchor peers, and joins its peers.
    set_up_channel() {
      local is_new=true
      if [[ -e $work/$channel.untouched ]] && peers_have_newest_block 2>/dev/null; then return; fi
      rm -f "$work/$channel.untouched"

      if is_recorded; then is_new=false; fi
      await "the channel was not created" create_channel
      if $is_new; then
        await "could not read the configuration" compare_unrecorded
        await "the record could not be written" exclusively announce_configuration
        [[ ! -s $scratch/parts.json ]] || await "the configuration was not updated" update_configuration
      fi
      for_each_org channel.first_anchors await "the anchor peers were not set" send_anchor_peers
      for_each_org channel.peer_orgs join_peers
    }

    # Succeeds if each peer's ledger ends where that of the orderers does. A ledger of another channel with
    # this name could have the same height, so this compares the hash with which the last block names the one
    # before it. A genesis block has none.
    peers_have_newest_block() {
      local block=$scratch/newest.block length hash
      fetch_block newest "$block" || return
      # The second byte is the length of the header, which ends with this hash and 34 more bytes.
      printf -v length %d "'$(head --bytes 2 "$block" | tail --bytes 1)"
      ((length > 34)) || return
      hash=$(head --bytes $((2 + length - 34)) "$block" | tail --bytes 32 | base64)
      for_each_org channel.peer_orgs own_peers_report "\"previousBlockHash\":\"$hash\""
    }

    # Succeeds if each peer of `org` describes its ledger with a text. Usage: own_peers_report TEXT
    own_peers_report() {
      local address
      for address in $(fact org.peers); do
        [[ $(peer_at "$address" channel getinfo --channelID "$channel") == *"$1"* ]] || return
      done
    }

    # Writes the genesis block to $work/CHANNEL.first. The channel must stay unused until all of its
    # consenters have it, which matters if they are in several namespaces.
    create_channel() {
      local org='' index
      if has channel.creator; then org=$(fact channel.creator); else org=$(fact channel.orgs.0); fi
      if [[ -e $files/$channel.block ]]; then
        cat "$files/$channel.block" >"$work/$channel.first"
        $is_new || return 0
        for index in $(fact channel.orderers); do
          has "channel.orderers.$index.is_awaited" || continue
          if at_orderer "$index" channel fetch 0 "$scratch/theirs.block"; then
            cmp --silent --bytes 36 "$scratch/theirs.block" "$work/$channel.first" || stop_for_other_block "an orderer"
          else
            (($(newest_block) > 0))
          fi
        done
      elif ! fetch_block 0 "$work/$channel.first"; then
        has channel.creator || return
        submit create --file "$files/$channel.tx" --outputBlock "$work/$channel.first"
      fi
    }

    # Sends a transaction that creates or updates the channel. Usage: submit create|update OPTION...
    submit() {
      if at_any_orderer channel "$@"; then return; fi
      # A wrong version means that another update came first.
      if [[ $error == *"not satisfied"* || ($1 == update && $error == *BAD_REQUEST* && $error != *version*) ]]; then
        refuse "the orderers refuse to $1 the channel: $error"
      fi
      return 1
    }

    # Writes the configuration to $scratch/config.json, and the parts that it lacks to $scratch/parts.json.
    compare_configuration() {
      local subject found
      : >"$scratch/parts.json"
      if has channel.is_bft; then return; fi

      fetch_block config "$scratch/config.block"
      decode_configuration "$scratch/config.block" >"$scratch/config.json"
      check_own_definitions
      with_record 'differing_parts(edited_subjects($record); $config[0])' \
        --slurpfile config "$scratch/config.json" >"$scratch/parts.json"
      [[ -s $scratch/parts.json ]] || return 0

      # The Job that sets a part may know a value that this one does not, so it gets some time.
      jq -rcS "select(.is_set_here or $waited >= 120) | .subject, .found" "$scratch/parts.json" |
        while read -r subject && read -r found; do check_origin "$subject" "$found"; done
      holds 'channel.is_shared or ([$config[0].channel_group.groups[].groups[]?.values.MSP.value.config.name
        | values] - [.msp_ids[]] == [])' --slurpfile config "$scratch/config.json" ||
        refuse "the channel has a member that your files lack"
    }

    # Prints the configuration in a block as JSON. Usage: decode_configuration FILE
    decode_configuration() {
      configtxlator proto_decode --type common.Block --input "$1" | jq '.data.data[0].payload.data.config'
    }

    # Stops if a channel without a record has a past that the files lack. This comes before the first
    # record, with which the next Job would take the channel for its own.
    compare_unrecorded() {
      local newest conflict
      if has channel.is_followed; then
        compare_configuration
      elif has channel.is_bft; then
        compare_unrecorded_bft
      else
        # The configuration must be at least as new as this block.
        newest=$(newest_block)
        compare_configuration
        decode_configuration "$work/$channel.first" >"$scratch/genesis.json"
        conflict=$(get 'channel | first(conflicts($genesis[0]; $config[0]; $parts; $newest))' --argjson newest "$newest" \
          --slurpfile genesis "$scratch/genesis.json" --slurpfile config "$scratch/config.json" --slurpfile parts "$scratch/parts.json")
        [[ -n $conflict ]] || return 0
        # The Job of another namespace may have a record, and be about to make the edit.
        if ((waited < 120)) && holds '$parts != [] and all($parts[]; .is_set_here | not)' --slurpfile parts "$scratch/parts.json"; then
          fail "the channel differs from your files in $conflict"
        fi
        refuse_unrecorded "it may be newer than your files in $conflict"
      fi
    }

    # configtxlator cannot read a BFT channel, so this compares the bytes of its blocks.
    compare_unrecorded_bft() {
      fetch_block config "$scratch/config.block"
      if cmp --silent --bytes 36 "$scratch/config.block" "$work/$channel.first"; then return; fi
      if holds 'channel | (.is_shared | not) and all(.parts[]; .is_set_here)'; then
        refuse_unrecorded "this Job cannot read the updates of a BFT channel"
      fi

      # Others may have set their first anchor peers in a new channel, but that removes no certificate.
      pem_lines "$work/$channel.first" >"$scratch/genesis.pem"
      pem_lines "$scratch/config.block" >"$scratch/config.pem"
      if grep --quiet --invert-match --fixed-strings --file "$scratch/config.pem" "$scratch/genesis.pem"; then
        refuse_unrecorded "it has lost a member, a consenter or a certificate since its genesis block"
      fi
    }

    # Prints the full lines of the certificates in a block. Usage: pem_lines FILE
    pem_lines() {
      LC_ALL=C grep --text --only-matching --extended-regexp '^[A-Za-z0-9+/]{64}' "$1"
    }

    # Stops, unless `fabkube apply` has carried out the same files meanwhile. Usage: refuse_unrecorded REASON
    refuse_unrecorded() {
      exclusively check_no_other_writer
      is_recorded || refuse "the running channel has no record, and $1"
    }

    # Stops if $scratch/config.json defines one of our members of a followed channel differently from the files.
    check_own_definitions() {
      local difference
      has channel.definitions || return 0
      difference=$(with_record 'first(differing_definitions($config[0]; $copy[0] != null))' \
        --slurpfile config "$scratch/config.json")
      [[ -z $difference ]] || refuse "the channel differs from your files in $difference"
    }

    # Succeeds only once the channel has been read back with all parts, including those that the Jobs
    # of other namespaces set.
    update_configuration() {
      local own
      compare_configuration
      [[ -s $scratch/parts.json ]] || return 0
      own=$(jq -rs 'map(select(.is_set_here).subject) | join(", ")' "$scratch/parts.json")
      if [[ -n $own ]]; then
        exclusively send_update
        say "$channel: sent an update of $own"
      fi
      fail "the channel lacks $(jq -rs '.[0].subject' "$scratch/parts.json")"
    }

    # Computes, signs and submits the update for this Job's parts in $scratch/parts.json, as in Fabric's
    # "Updating a channel configuration".
    send_update() {
      local org='' error=''
      check_no_other_writer
      cd "$scratch"
      configtxlator proto_encode --type common.Config <config.json >original.pb
      get 'reduce ($parts[] | select(.is_set_here)) as $part ($config[0]; set_part($part))' \
        --slurpfile parts parts.json --slurpfile config config.json |
        configtxlator proto_encode --type common.Config >modified.pb
      configtxlator compute_update --channel_id "$channel" --original original.pb --updated modified.pb |
        configtxlator proto_decode --type common.ConfigUpdate |
        jq '{payload: {header: {channel_header: {channel_id, type: 2}}, data: {config_update: .}}}' |
        configtxlator proto_encode --type common.Envelope >update.tx

      for org in $(fact channel.signers); do own_peer channel signconfigtx --file update.tx; done
      for org in $(fact channel.signers); do
        if submit update --file update.tx; then return; fi
        [[ $error == *FORBIDDEN* ]] || return
      done
      refuse "no organization of this namespace may send an update"
    }

    # Submits the anchor peer update of `org`, and succeeds once the orderers reject it as outdated.
    # configtxlator cannot read a BFT channel, so `render` has computed this update for its genesis block.
    send_anchor_peers() {
      local error
      if submit update --file "$files/$org.$NAMESPACE.$channel.anchors.tx"; then
        fail "the update is not in the channel yet"
      fi
      [[ $error == *BAD_REQUEST*version* ]]
    }

    join_peers() {
      local address
      for address in $(fact org.peers); do await "the peer at $address did not join" join_peer "$address"; done
    }

    # Joins a peer to the channel. If it has joined, stops if its genesis block differs. Usage: join_peer
    # ADDRESS
    join_peer() {
      local channels error block=$work/block.$BASHPID
      channels=$(joined_channels "$1") || fail_for_missing peer
      if ! has_line "$channels" "$channel"; then
        $is_new || check_no_snapshot "$1"
        forget_lists "$1"
        peer_at "$1" channel join --blockpath "$work/$channel.first"
        say "$channel: the peer at $1 has joined the channel"
      elif error=$(peer_at "$1" channel fetch 0 "$block" --channelID "$channel" 2>&1); then
        # The first bytes of a block contain its hash.
        cmp --silent --bytes 36 "$block" "$work/$channel.first" && return
        [[ ! -e $files/$channel.block ]] || stop_for_other_block "the peer at $1"
        stop "the peer at $1 has joined another channel with the same name: see \`fabkube explain FK0915\`"
      else
        # A peer that joined from a snapshot has no genesis block. Nor has one that has just lost its volume.
        [[ $error == *"can't read the block"* ]] || fail "$error"
        has_line "$(peer_at "$1" channel list)" "$channel" || fail "$error"
      fi
    }

    # Stops if a peer has `joinBy: snapshot` and another peer of its org has the channel, because the peer
    # would have to start with that one's state. Usage: check_no_snapshot ADDRESS
    check_no_snapshot() {
      local address channels
      has_line "$(fact org.snapshot_peers)" "$1" || return 0
      for address in $(fact org.peers); do
        # A reused list can lack a channel that this Job has just joined.
        channels=$(peer_at "$address" channel list)
        if has_line "$channels" "$channel"; then
          refuse "the peer at $1 has \`joinBy: snapshot\`, and this Job cannot copy a snapshot"
        fi
      done
    }

    # Prints the number of the newest block. `peer` only logs it, and configtxlator cannot read all blocks.
    # Usage: newest_block [INDEX_OF_ORDERER]
    newest_block() {
      local peer_log=$work/newest.$BASHPID
      fetch_block newest /dev/null "$@" || return
      sed -n 's/.*Received block: \([0-9]*\)$/\1/p' "$peer_log" | grep --max-count 1 . ||
        fail "\`peer\` has logged no block"
    }

    # Waits until the peers have the channel's newest block, because a new peer is ready before that. This
    # may take any time, as long as they make progress.
    await_blocks() {
      local newest
      newest=$(await "no orderer returned its newest block" newest_block)
      for_each_org channel.peer_orgs await_own_peers "$newest"
    }

    # Waits until each peer of `org` has a block. Usage: await_own_peers BLOCK_NUMBER
    await_own_peers() {
      local address height
      for address in $(fact org.peers); do
        height=0
        while ((height <= $1)); do
          height=$(await "the peer at $address got no block" height_above "$height" "$address")
        done
      done
    }

    # Prints a peer's ledger height, or fails unless it is above HEIGHT. Usage: height_above HEIGHT ADDRESS
    height_above() {
      local info height
      info=$(peer_at "$2" channel getinfo --channelID "$channel")
      height=$(height_in "$info") || height=0
      ((height > $1)) || fail "the peer at $2 is fetching blocks"
      echo "$height"
    }
  _common.sh: |
    # Errors, retries, and answers that are reused.
    #
    # The variables `channel`, `org` and `chaincode` name what a function works on. The `for_each_*`
    # functions set them. Upper-case variables come from the Job's manifest.
    set -euo pipefail
    shopt -s extglob inherit_errexit nullglob
    export LC_ALL=C
    : "${FILES:=/files}" "${CERTIFICATES:=/certificates}" "${TERMINATION_LOG:=/dev/termination-log}"
    : "${ACCOUNT:=/var/run/secrets/kubernetes.io/serviceaccount}"
    # In seconds. The timeout of one step leaves enough time to pull images.
    : "${TIMEOUT:=600}" "${PAUSE:=1}"
    # How many seconds to tolerate the errors in `lasting`, which only pass while kubectl applies the
    # manifests, or while a node restarts.
    : "${PATIENCE:=40}"
    lasting='HTTP 40[13]|BAD_REQUEST| is missing: '
    work=$(mktemp -d)
    files=$work/files
    # The temporary files of one step. Channels that are worked on at the same time get different folders.
    scratch=$work
    channel='' org='' chaincode='' waited=0

    # Functions return values on stdout and reasons on stderr, so the log has its own descriptor.
    exec 3>&1
    # Writes its arguments to the Job's log, after the time.
    say() {
      printf '%(%T)T %s\n' -1 "$(printable "$*")" >&3
    }

    # Prints a text without control characters. Reasons quote chaincodes and the nodes of other companies,
    # which must not control a terminal.
    printable() {
      printf '%s' "$1" | tr '\t\n' ' ' | tr --complement '[:print:]' '?'
    }

    # Ends one attempt of `await`, which then tries again. Steps also use it after they have sent a
    # change, so that the next attempt reads the result back.
    fail() {
      echo "$*" >&2
      exit 1
    }

    # Fails the Job, from any of its processes. Usage: abort REASON
    abort() {
      echo "${channel:+$channel: }${chaincode:+$chaincode: }$(printable "$1")" >>"$work/failed"
      exit 3
    }

    # Fails the Job because it will not carry out the files, and says what is at stake. `fabkube status`
    # knows this text. Usage: stop REASON
    stop() {
      abort "$1$(budget_warning 2>/dev/null || true). kubectl has applied the other manifests anyway, which can stop a running network, at once \
    or when nodes restart, so act now"
    }

    # Fails the Job for something that needs `fabkube apply`. Usage: refuse REASON
    refuse() {
      stop "$1: run \`fabkube apply\`"
    }

    # Fails the Job for something that waiting has not cured, and says how to retry. Usage: give_up REASON
    give_up() {
      abort "$1. See \`fabkube status\`. Correct your files and apply them, or retry with the same \
    files after \`kubectl -n $NAMESPACE delete job $JOB\`"
    }

    # Repeats a command until it succeeds. It can read in `waited` for how many seconds it has failed.
    # Usage: await PROBLEM COMMAND...
    await() {
      local problem=$1 errors=$work/errors.$BASHPID since='' waited=0 limit=$TIMEOUT reported=0 hopeful=$SECONDS
      local attempts=0 reason
      while true; do
        # In a condition, bash would ignore `set -e` for the whole command.
        "${@:2}" 2>"$errors" &
        if wait $!; then return; fi
        [[ ! -e $work/failed ]] || exit 3
        forget_lists

        waited=$((SECONDS - ${since:=$SECONDS}))
        if ((waited >= limit)); then
          peers_catch_up || give_up "$problem within $waited seconds: $(tail -n 1 "$errors")"
          limit=$((waited + TIMEOUT))
        fi
        if reason=$(grep --max-count 1 --extended-regexp "$lasting" "$errors"); then
          ((SECONDS - hopeful < PATIENCE)) || give_up "$problem: $reason"
        else
          hopeful=$SECONDS
        fi
        if ((waited >= 2 * reported + 10)); then
          say "waiting: ${channel:+$channel: }$(tail -n 1 "$errors")"
          reported=$waited
        fi
        # The first repetitions usually just read a change back.
        if ((++attempts <= 2)); then sleep 0.1; else sleep "$PAUSE"; fi
      done
    }

    # Prints a node's list of channels or packages, and runs the command only if no earlier answer is left.
    # Usage: reuse_list ADDRESS channels|packages COMMAND...
    reuse_list() {
      local file=$work/$1.$2.list draft=$work/draft.$BASHPID
      if cat "$file" 2>/dev/null; then return; fi
      "${@:3}" >"$draft" || return
      cat "$draft"
      mv "$draft" "$file"
    }

    # Discards the answers of `reuse_list`, for one node or for all. Usage: forget_lists [ADDRESS]
    forget_lists() {
      rm -f "$work/${1:-}"*.list
    }

    # Usage: has_line TEXT LINE
    has_line() {
      [[ $'\n'$1$'\n' == *$'\n'"$2"$'\n'* ]]
    }

    # Prints one SHA-256 for the names and contents of the files in a folder. Usage: checksum FOLDER
    checksum() {
      (cd "$1" && for file in *; do sha256sum -- "$file"; done) | sort | sha256sum | cut -c -64
    }
  _compare.jq: |
    # Compares a channel's configuration and its chaincode definitions with network.json.
    # It includes no other file, because jq 1.8 crashes or hangs if one is included twice.

    # The content of a value or a policy, without its version. Tools number the identities of a rule
    # differently, so each number is replaced by its identity.
    def content:
      if .policy.type == 1 then
        .policy.value | .identities as $identities
        | .rule | walk(if type == "object" and has("signed_by") then $identities[.signed_by] else . end)
      else .value // .policy end;

    # The parts of a channel that its configuration lacks, each with the content that was `found`.
    def differing_parts($edited; $config):
      .parts[] | . as $part
      | ($config | getpath($part.path)) as $found
      | (.subject | IN($edited[])) as $is_edited
      | if .is_org then select($found == null and $is_edited)
        # The org is new, or the channel has it under another name.
        elif $config | getpath($part.path[:-2]) == null then select($is_edited)
        else select(($found | content) != (.element | content)) end
      | .found = ($found | content);

    # The paths of the groups, values and policies that differ between two configurations. A group that
    # only one of them has stands for its content.
    def changed_paths($old; $new):
      [$old, $new | paths(type == "object" and has("mod_policy"))] | unique
      | map(. as $path
        | select(all($old, $new; getpath($path[:-2])))
        | select([$old | getpath($path) | values | content] != [$new | getpath($path) | values | content]));

    # The settings in which a channel without a record may be newer than the files, in words. $differing has
    # its `differing_parts`, and $newest is the number of its newest block.
    def conflicts($genesis; $config; $differing; $newest):
      def is_absent: . as $path | $config | getpath($path) == null;
      ($config.sequence != $genesis.sequence) as $is_updated
      | (if $is_updated then changed_paths($genesis; $config) else [] end) as $changed
      # The Jobs of other namespaces update a new channel too. Each of their blocks sets at least one part.
      | [.parts[] | select(.is_set_here | not).path | select(IN($changed[]))] as $set_by_others
      | ($is_updated and $newest > ($set_by_others | length)) as $has_past
      | .is_shared as $is_shared
      | (
        # Edits of a channel with a past, except first anchor peers, which replace nothing.
        ($differing[] | select($has_past and (.found != null or .path[-1] != "AnchorPeers")).path),
        # Members that the channel lacks, although a transaction of these files would create it with them.
        (([.parts[] | select(.is_org).path] - [$differing[].path])[] | select(is_absent)),
        # Updates that no Job makes. Other companies do make them, so there only an expulsion counts.
        (($changed - [.parts[].path])[] | select(($is_shared | not) or (.[-2] == "groups" and is_absent)))
      )
      | ["/Channel", .[range(2; length; 2)]] | join("/");

    # An MSP without the differences that tools cause: the order of lists, and white space in PEM.
    def msp_content:
      def pem: @base64d | split("\n") | add // "" | split("\r") | add;
      walk(if type == "object" then with_entries(select(.value | IN(null, false, "", [], {}) | not)) else . end)
      | walk(if type == "object" and .certificate then .certificate |= pem else . end)
      | .config |= (del(.crypto_config | select(.signature_hash_family // "SHA2" | . == "SHA2"))
        | map_values(if type == "array" then map(if type == "string" then pem else . end) | unique else . end));

    # Whether a channel's MSP is that of the files. `fabkube apply` keeps other lists that revoke the same
    # certificates, which jq cannot read. So once the files are recorded, the lists are only counted.
    def is_same_msp($wanted; $is_recorded):
      [., $wanted] | map(msp_content)
      | if $is_recorded and (map(.config.revocation_list | length) | .[0] >= .[1])
        then map(del(.config.revocation_list)) else . end
      | .[0] == .[1];

    # Where a configuration defines our members of a followed channel differently from the files, in words.
    # The Job sets anchor peers itself, unless the channel has the member under another name.
    def differing_definitions($config; $is_recorded):
      .definitions // {} | to_entries[] | .key as $name | .value as $wanted
      | $wanted.values.MSP.value.config.name as $id
      | [$config.channel_group.groups | to_entries[] | .key as $section | .value.groups // {} | to_entries[]
        | select(.value.values.MSP.value.config.name? == $id) | . + {$section}]
      | if map(.section) != ["Application"] then "the membership"
        else .[0] | .key as $key | .value
          | if [., .values[], .policies[]?] | map(.mod_policy) - ["Admins", "/Channel/Application/\($key)/Admins"] != []
            then "a `mod_policy`"
            elif [., $wanted] | map(.policies // {} | map_values(content)) | .[0] != .[1] then "the policies"
            elif .values.MSP.value | is_same_msp($wanted.values.MSP.value; $is_recorded) | not then "the MSP"
            elif $key != $name and $wanted.values.AnchorPeers
              and .values.AnchorPeers.value != $wanted.values.AnchorPeers.value then "the anchor peers"
            else empty end
        end
      | "\(.) of \($id)";

    # Sets or removes a part in a channel configuration, which is the input. An element that exists keeps
    # its `mod_policy`, which the files cannot set.
    def set_part($part):
      if $part.element == null then delpaths([$part.path])
      else setpath($part.path; $part.element + (getpath($part.path) // $part.element | {mod_policy})) end;

    # What `peer` prints about a definition, in the form that network.json has.
    def definition:
      if .version == null then null
      else {version, endorsement_plugin, validation_plugin, validation_parameter, init_required}
        + {collections: [.collections.config[]?.Payload.StaticCollectionConfig] | sort_by(.name)}
        | with_entries(select(.value and .value != []))
      end;

    # The MSP IDs of a chaincode's approvers that an answer of `peer` lacks, with commas between them.
    def lacking_approvals($answer): [.approvers[] | select($answer.approvals[.] | not)] | join(", ");

    # Whether a list of versions can be ordered, as `1.10` and `v2` can, and commit hashes cannot.
    def have_order:
      all(test("^v*[0-9]+(\\.[0-9]+)*$"));

    # Whether a chaincode has an earlier version than the committed definition. Without an order, that is
    # one that has run before.
    def is_rollback($record; $committed):
      [.definition.version, $committed.version // .definition.version] as $versions
      | if $versions | have_order then $versions | map([scan("[0-9]+") | tonumber]) | .[0] < .[1]
        else $versions[0] != $versions[1] and $record[.history] end;

    # Why a chaincode must not replace another, committed definition, or nothing. Old files may be a
    # mistake, so they must neither make Fabric call `Init`, nor add a collection, which is permanent.
    def definition_obstacle($record; $committed):
      if is_rollback($record; $committed) and .definition.init_required then
        "your files go back from version \($committed.version) to \(.definition.version), and Fabric would call "
        + "`Init`: give the old code a new `version`, or run `fabkube apply --allow-destructive`"
      elif is_rollback($record; $committed) and .definition.collections != ($committed | definition).collections then
        "your files go back from version \($committed.version) to \(.definition.version), with other collections: "
        + "give the old code a new `version`, or run `fabkube apply --allow-destructive`"
      elif .sequence > 0 and .sequence <= $committed.sequence then
        "the channel already has sequence \($committed.sequence): "
        + (.sequence_remedy | gsub("NEXT"; "\($committed.sequence + 1)"))
      else empty end;

    # Whether committing a chaincode makes Fabric call `Init` on the data of an earlier version. Fabric 1.4
    # always does. Later releases remember the version that was initialized.
    def calls_init_again($committed; $instantiated; $always):
      (.definition.init_required or $always)
      and if $committed == {} then $instantiated != {}
        else .definition.version != $committed.version or ($always or $committed.init_required | not) end;
  _document.sh: |
    # Reads network.json. jq takes long to start, so the values are loaded once, as facts. jq runs again
    # only to compare the files with an answer.
    #
    # A fact has a path, such as `cluster_domain`, `org.peers` or `channel.orderers.0.address`. Only this
    # file uses the array, and never in arithmetic, `unset` or `-v`, where bash would execute a subscript.
    declare -A facts

    # Splits network.json into $work/network.json and a file $work/CHANNEL.entry for each channel, because
    # most lookups need only one channel.
    split_document() {
      local channel='' index=0 name
      jq --compact-output '(.channels |= map({name})), .channels[]' "$files/network.json" |
        split --lines 1 --numeric-suffixes --suffix-length 5 - "$work/line."
      mv "$work/line.00000" "$work/network.json"
      for name in $(get '.channels[].name'); do
        index=$((index + 1))
        mv "$work/line.$(printf %05d "$index")" "$work/$name.entry"
      done
    }

    # Loads the facts from the files of `split_document`. They differ from network.json in these ways:
    #   - They lack what only jq needs: `nodes`, `claims`, and a channel's `digests`, `start` and `parts`.
    #     `channel.definitions` only says whether there are any.
    #   - An org also has `admin_endpoints`, `snapshot_peers`, and its peers as one group of `endorsers`.
    #   - Each group of `endorsers`, `committers` and `initializers` is a list of options for `peer`.
    #   - Texts lose their NULs, which bash cannot store, and which end each key and value here.
    load_facts() {
      local key value
      jq --join-output --arg files "$files" '
        def as_options: map("--peerAddresses=\(.address)", "--tlsRootCertFiles=\($files)/\(.root)");
        def text:
          if type == "array" and all(type == "string") then join("\n")
          else (iterables | keys | map(tostring) | join("\n")) // tostring end;
        def facts($key): select(.) | $key, text, (iterables | keys[] as $name | .[$name] | facts("\($key).\($name)"));

        .nodes as $nodes
        | (del(.orgs, .nodes, .claims) + {orgs: (.orgs | keys), channels: [.channels[].name]} | facts("network")),
          (.orgs | keys[] as $org | .[$org]
            | [$nodes[] | select(.namespace == env.NAMESPACE and .org == $org)] as $own
            | .admin_endpoints = [$own[].admin | values]
            | .snapshot_peers = [$own[] | select(.joins_by_snapshot).address]
            | .endorsers = [[{address: .peers[], root}] | as_options]
            | facts("\($org)/org")),
          (inputs | .name as $channel
            | (del(.digests, .start, .parts) | .chaincodes |= map(.name) | .definitions |= (. != null)
              | facts("\($channel)/channel")),
              (.chaincodes[] | del(.definition.collections) | (.committers, .initializers) |= map(as_options)
              | facts("\($channel)/\(.name)/chaincode")))
        | (split("\u0000") | join("")) + "\u0000"' "$work/network.json" "$work"/*.entry >"$work/facts"

      facts=()
      while IFS= read -r -d '' key && IFS= read -r -d '' value; do facts[$key]=$value; done <"$work/facts"
    }

    # Sets its caller's `key` to the key of a fact. Usage: locate_fact PATH
    locate_fact() {
      case $1 in
        org.*) key=$org/$1 ;;
        channel.*) key=$channel/$1 ;;
        chaincode.*) key=$channel/$chaincode/$1 ;;
        *) key=network.$1 ;;
      esac
    }

    # Prints a fact; nothing for `null` and `false`. A list of names has a line for each name, and a list of
    # objects or lists has one for each index. Usage: fact PATH
    fact() {
      local key
      locate_fact "$1"
      printf '%s' "${facts[$key]:-}"
    }

    # Succeeds unless a fact is `null`, `false` or empty. Usage: has PATH
    has() {
      local key
      locate_fact "$1"
      [[ -n ${facts[$key]:-} ]]
    }

    # Appends a list of texts to an array, whatever characters they have. Usage: append_facts ARRAY PATH
    append_facts() {
      local -n array=$1
      local key index=0
      locate_fact "$2"
      while [[ -n ${facts[$key.$index]+exists} ]]; do
        array+=("${facts[$key.$index]}")
        index=$((index + 1))
      done
    }

    # Runs a jq filter on network.json. The filter can use `channel`, `org` and `chaincode` for their
    # entries, and the functions of the jq files. `line` prints exactly one line, for `read`.
    # Usage: get FILTER [JQ_OPTION...]
    get() {
      local entry=${channel:+$work/$channel.entry}
      jq --raw-output --compact-output --sort-keys -L "$scripts" "${@:2}" --arg files "$files" \
        --slurpfile entry "${entry:-/dev/null}" --arg org "$org" --arg chaincode "$chaincode" '
        include "_nodes"; include "_record"; include "_compare"; include "_volumes"; include "_servers";
        . as $network
        | def org: $network.orgs[$org];
          def channel: $entry[0];
          def chaincode: channel.chaincodes[] | select(.name == $chaincode);
          def line(text): [text][0] // "" | split("\n") | join(" ");
          def own_nodes: $network.nodes[] | select(.namespace == env.NAMESPACE and .org == $org);
        '"$1" "$work/network.json"
    }

    # Succeeds if a filter for `get` gives `true`. Exits if jq fails, because that does not mean "no".
    # Usage: holds FILTER [JQ_OPTION...]
    holds() {
      local answer
      answer=$(get "$@") || exit
      [[ $answer == true ]]
    }

    for_each_channel() {
      local channel=''
      for channel in $(fact channels); do "$@"; done
    }

    # Like `for_each_channel`, with up to four channels at the same time. The first runs alone, because it
    # may be the system channel. No further channel begins once a failure is noticed. The command must not take
    # the Lease: its copies would pass it among themselves, and starve the Jobs of other namespaces.
    for_channels_in_parallel() {
      local channel='' scratch orgs limit index=0 workers=()
      # Each channel runs `peer` for all orgs at once, and more than 16 of these only cost memory.
      mapfile -t orgs <<<"$(fact orgs)"
      limit=$((${#orgs[@]} <= 4 ? 4 : 16 / ${#orgs[@]}))

      for channel in $(fact channels); do
        scratch=$work/scratch${#workers[@]}
        mkdir -p "$scratch"
        "$@" &
        workers+=($!)
        if ((index++ == 0 || ${#workers[@]} >= limit)); then
          wait_for_all "${workers[@]}" || return
          workers=()
        fi
      done
      wait_for_all "${workers[@]}"
    }

    for_each_chaincode() {
      local chaincode=''
      for chaincode in $(fact channel.chaincodes); do "$@"; done
    }

    # Runs a command for some orgs at the same time. Usage: for_each_org PATH_OF_NAMES COMMAND...
    for_each_org() {
      local org='' workers=() key
      locate_fact "$1"
      # Otherwise, a mistake in an ejected script would skip a step unnoticed.
      [[ -n ${facts[$key]+exists} ]] || stop "network.json has no list \`$1\`: update your copies in templates/job"

      for org in $(fact "$1"); do
        "${@:2}" &
        workers+=($!)
      done
      wait_for_all "${workers[@]}"
    }

    # Waits for processes, and fails if one of them has failed. Usage: wait_for_all PID...
    wait_for_all() {
      local worker status=0
      for worker; do wait "$worker" || status=$?; done
      return "$status"
    }
  _fabric.sh: |
    # Calls Fabric's nodes as the administrator of `org`.

    # Runs Fabric's `peer`, and prints only its error on stderr. Usage: peer_at ADDRESS ARGUMENT...
    peer_at() {
      local variables=() output log=${peer_log:-$work/log.$BASHPID} program=(peer)
      # It would wait for a block without any limit.
      [[ $3 != fetch ]] || program=(timeout 60 peer)
      append_facts variables org.environment
      env "${variables[@]}" ${1:+CORE_PEER_ADDRESS="$1"} ${peer_root:+CORE_PEER_TLS_ROOTCERT_FILE="$peer_root"} \
        "${program[@]}" "${@:2}" 2>"$log" </dev/null && return
      # The error of a build quotes Docker's output, with its binary headers.
      sed --in-place 's/[\x01\x02]\x00\{3\}.\{0,4\}//g; s/\x00//g' "$log"
      grep '^Error' "$log" >&2 || tail -n 1 "$log" >&2
      output=$(sed -n '/returned from build: /,$ { s/.*returned from build: [0-9]* "//; /^"\?$/!p }' "$log" | tail -n 5)
      [[ -z $output ]] || echo "$chaincode does not build: ${output//$'\n'/ }" >&2
      return 1
    }

    # Like `peer_at`, with the first peer of `org`. Usage: own_peer ARGUMENT...
    own_peer() {
      peer_at '' "$@"
    }

    # Like `own_peer`, with the options for one of the channel's orderers. Usage: at_orderer INDEX
    # ARGUMENT...
    at_orderer() {
      local options=("--orderer=$(fact "channel.orderers.$1.address")" "--cafile=$files/$(fact "channel.orderers.$1.root")")
      append_facts options org.tls_options
      own_peer "${@:2}" --channelID "$channel" "${options[@]}"
    }

    # Like `at_orderer`, with the first orderer that answers. After a failure, `error` has the reason.
    at_any_orderer() {
      local index
      error="the files name no orderer"
      for index in ${only_orderer:-$(fact channel.orderers)}; do
        error=$(at_orderer "$index" "$@" 2>&1) && return
        # The others would say the same about a transaction, but may still deliver a block.
        [[ $error != *@(status: BAD_REQUEST|FORBIDDEN|proposal|endorse|invalidated)* ]] || break
      done
      echo "$error" >&2
      return 1
    }

    # Sends a chaincode's transaction with the first group of peers that endorses it.
    # Usage: transact PATH_OF_GROUPS ARGUMENT...
    transact() {
      local index group
      for index in $(fact "$1"); do
        group=()
        append_facts group "$1.$index"
        if at_any_orderer "${@:2}" --waitForEvent "${group[@]}"; then return; fi
      done
      return 1
    }

    # Prints a heading, and a line for each channel of a peer. Usage: joined_channels ADDRESS
    joined_channels() {
      reuse_list "$1" channels peer_at "$1" channel list
    }

    # Prints the height in a node's answer, or fails. It must be a number, because bash executes text in
    # arithmetic. Usage: height_in JSON
    height_in() {
      [[ $1 =~ \"height\":\ *([1-9][0-9]*) ]] && echo "${BASH_REMATCH[1]}"
    }

    # Calls the channel participation API. Usage: ask_orderer ADDRESS PATH [CURL_OPTION...]
    ask_orderer() {
      local tls
      tls=$(fact org.folder)/tls
      http "https://$1/participation/v1/channels$2" \
        --cacert "$tls/ca.crt" --cert "$tls/tls.crt" --key "$tls/tls.key" "${@:3}"
    }

    # Fetches a block as any org that may read the channel. Usage: fetch_block WHICH FILE [INDEX_OF_ORDERER]
    fetch_block() {
      local org='' error only_orderer=${3:-}
      for org in $(fact channel.orgs); do
        if at_any_orderer channel fetch "$1" "$2"; then return; fi
        [[ $error == *FORBIDDEN* ]] || return
      done
      # The Job of another namespace may be adding the org.
      ((waited < 30)) || refuse "no organization of this namespace may read the running channel"
      return 1
    }

    # Prints the digest of some JSON, as the record has it.
    digest() {
      if [[ $1 == null ]]; then echo none; else printf '%s' "$1" | sha256sum | cut -c -20; fi
    }

    # Stops unless the channel has a value that fabkube has set. Usage: check_origin SUBJECT JSON
    check_origin() {
      local recorded
      recorded=$(with_record 'recorded($record; "value of \($subject)")[]' --arg subject "$1")
      grep --quiet "$(digest "$2")" <<<"$recorded" ||
        refuse "${1/#chaincode */the definition} differs from your files, and somebody else may have changed it"
    }
  _hosts.sh: |
    # Keeps the record of hosts, with `addressing: domain`. Pods resolve its hosts besides those of the
    # newest manifests, so a refused edit takes away none that a channel needs. The hosts come from this
    # Job's checked files, because the ConfigMap that pods read may be newer.

    # Adds the hosts of the files to the record, after its older lines.
    add_hosts() {
      write_hosts '$old + (.hosts - $old)'
    }

    # Removes all other hosts from the record, unless a newer Job may have added them. Only a Job that has
    # carried out everything may do that.
    remove_other_hosts() {
      local current
      current=$(current_job)
      [[ $current != "$JOB" ]] || write_hosts .hosts
    }

    # Replaces the record by the result of a filter for `get`, which has its present lines as $old.
    write_hosts() {
      local name=$NETWORK-recorded-hosts found record
      found=$(api GET "$config_maps/$name")
      record=$(get '($found[0].data.recorded // "" | split("\n") - [""]) as $old | ('"$1"') as $new | select($new != $old)
        | {apiVersion: "v1", kind: "ConfigMap", metadata: {$name, labels: .record_labels, annotations: .record_annotations},
           data: {format: "1", recorded: ($new | join("\n") + "\n")}}' --arg name "$name" --slurpfile found /dev/stdin <<<"$found")
      [[ -z $record ]] || api PATCH "$config_maps/$name?fieldManager=fabkube&force=true" --data @- <<<"$record" >/dev/null
    }
  _kubernetes.sh: |
    # Calls Kubernetes, and keeps other writers out.
    config_maps=/api/v1/namespaces/$NAMESPACE/configmaps
    jobs=/apis/batch/v1/namespaces/$NAMESPACE/jobs
    # The name under which this Job holds Leases.
    identity="the pod $NAMESPACE/$HOSTNAME"

    # Prints the answer, or `null` if the object does not exist. Usage: http URL [CURL_OPTION...]
    http() {
      local answer
      answer=$(curl --silent --show-error --noproxy '*' --connect-timeout 3 --max-time 60 \
        --write-out '%{http_code}' "$@") || return
      case ${answer: -3} in
        2*) echo "${answer%???}" ;;
        404) echo null ;;
        *) fail "$1 responded with HTTP ${answer: -3}: $(tr -s '\n ' ' ' <<<"${answer%???}")" ;;
      esac
    }

    # Calls the Kubernetes API, and prints the answer like `http`. Usage: api METHOD PATH [CURL_OPTION...]
    api() {
      local host=$KUBERNETES_SERVICE_HOST type=application/json
      [[ $host != *:* ]] || host="[$host]"
      [[ $1 != PATCH ]] || type=${patch_type:-application/apply-patch+yaml}
      http "https://$host:$KUBERNETES_SERVICE_PORT$2" --request "$1" --cacert "$ACCOUNT/ca.crt" \
        --user-agent fabkube-job --header "Content-Type: $type" \
        --header @<(echo "Authorization: Bearer $(<"$ACCOUNT/token")") "${@:3}"
    }

    # Deletes a Kubernetes object, if it exists. Usage: delete PATH [PRECONDITION]
    delete() {
      api DELETE "$1" --data '{"propagationPolicy": "Background", "preconditions": {'"${2:-}"'}}' >/dev/null
    }

    # Stops if the cluster does not serve the files' `clusterDomain`, because a channel must not start with
    # addresses that do not resolve. A cluster can serve several domains, so another name is not enough to
    # stop. Usage: check_domain RESOLV_CONF
    check_domain() {
      local wanted found pattern='[[:space:]]svc\.([^[:space:]]+)'
      [[ -r $1 && $(<"$1") =~ $pattern ]] || return 0
      found=${BASH_REMATCH[1]%.}
      wanted=$(fact cluster_domain)
      if [[ $found != "$wanted" ]] && resolves "$found" && ! resolves "$wanted"; then
        stop "the cluster has another DNS domain: set \`clusterDomain: $found\` in this network's \
    values.yaml. If the network has never run, delete all its ledgers with \
    \`fabkube destroy --delete-volumes\`, and deploy \`fabkube render --new-network\`"
      fi
    }

    # Succeeds if DNS serves a cluster domain. curl exits with 6 for an unknown host. Usage: resolves DOMAIN
    resolves() {
      curl --silent --noproxy '*' --max-time 30 "https://kubernetes.default.svc.$1./" >/dev/null || (($? != 6))
    }

    # Prints the name of the Job in the manifests that were applied last.
    current_job() {
      api GET "$config_maps/$NETWORK-job" | jq -r .data.current
    }

    # Deletes the network's other Jobs and its operator. kubectl never runs a Job twice, so this lets them
    # run again after an undo. The Jobs are listed first, because a newer Job is created only after the
    # ConfigMap has its name.
    replace_jobs() {
      local all current job
      all=$(api GET "$jobs?labelSelector=fabkube/job%3D$NETWORK" | jq -r '.items[].metadata.name')
      current=$(current_job)
      if [[ $current != "$JOB" ]]; then
        ((waited < 15)) || delete "$jobs/$JOB"
        fail "other manifests were applied after those of this Job"
      fi
      for job in $all; do
        [[ $job == "$JOB" ]] || delete "$jobs/$job"
      done

      # kubectl leaves an operator behind, which would hold the network to its old files.
      delete "/apis/apps/v1/namespaces/$NAMESPACE/deployments/$NETWORK-operator"
      delete "$config_maps/$NETWORK-operator-files-0"
    }

    # Runs a command while no `apply`, backup, restore or other Job is at work.
    exclusively() (
      local -A versions=()
      local lease leases restore worker renewed=$SECONDS
      trap release_leases EXIT
      leases=$(fact leases | sed 's|.*|/apis/coordination.k8s.io/v1/namespaces/&/leases|')
      for lease in $leases; do take_lease "$lease"; done

      restore=$(api GET "$config_maps/$NETWORK-restore")
      [[ $restore == null ]] || abort "a restore is unfinished: complete it with \`fabkube backup restore\`"

      # The command gets a process group, so that all of it can be stopped if a Lease is lost.
      set -m
      "$@" &
      worker=$!
      set +m
      while kill -0 "$worker" 2>/dev/null; do
        if ((SECONDS - renewed >= 3)); then
          for lease in $leases; do write_lease "$lease" || kill -- "-$worker"; done
          renewed=$SECONDS
        fi
        sleep 0.1
      done
      wait "$worker"
    )

    # Waits until the Lease is free, and takes it. A Lease is free if it has no holder, or has not changed
    # for 15 seconds. Usage: take_lease PATH_OF_LEASES
    take_lease() {
      local found version holder seen='' since
      while true; do
        found=$(api GET "$1/fabkube")
        found=$([[ $found == null ]] || jq -r '[.metadata.resourceVersion, .spec.holderIdentity] | join(" ")' <<<"$found")
        read -r version holder <<<"$found"
        [[ $version == "$seen" ]] || since=$SECONDS
        if [[ -z $holder ]] || ((SECONDS - since > 15)); then break; fi
        # The processes of this Job also wait for each other.
        [[ -n $seen || $holder == "$identity" ]] || say "waiting: $holder is changing the network"
        seen=$version
        sleep "$PAUSE"
      done
      versions[$1]=$version
      write_lease "$1"
    }

    # Creates or renews the Lease. Kubernetes refuses this if the Lease no longer has the version that this
    # process saw last. Usage: write_lease PATH_OF_LEASES
    write_lease() {
      local request=(PUT "$1/fabkube")
      [[ -n ${versions[$1]} ]] || request=(POST "$1")
      versions[$1]=$(api "${request[@]}" --max-time 4 --data @- <<END | jq -r .metadata.resourceVersion
    {"metadata": {"name": "fabkube", "resourceVersion": "${versions[$1]}"},
     "spec": {"holderIdentity": "$identity", "leaseDurationSeconds": 15,
              "renewTime": "$(date -u +%FT%T.000000Z)"}}
    END
      )
    }

    # Deletes the Leases that this process holds. One that cannot be deleted expires.
    release_leases() {
      local lease
      for lease in "${!versions[@]}"; do
        (delete "$lease/fabkube" "\"resourceVersion\": \"${versions[$lease]:-1}\"") 2>/dev/null || true
      done
    }
  _main.sh: |
    # Carries out the manifests of one namespace: sets up its channels and chaincodes, makes everyday
    # edits, and restarts changed nodes. `fabkube render` has made all decisions, and has written them
    # to network.json. Every step first looks at the network, so a Job that was killed can start again.
    # shellcheck source-path=SCRIPTDIR
    scripts=$(dirname "${BASH_SOURCE[0]}")
    source "$scripts/_common.sh"
    source "$scripts/_document.sh"
    source "$scripts/_kubernetes.sh"
    source "$scripts/_volumes.sh"
    source "$scripts/_nodes.sh"
    source "$scripts/_record.sh"
    source "$scripts/_hosts.sh"
    source "$scripts/_fabric.sh"
    source "$scripts/_channels.sh"
    source "$scripts/_chaincodes.sh"
    source "$scripts/_servers.sh"

    main() {
      # A proxy that the platform injects cannot reach the nodes.
      export NO_PROXY='*'
      trap finish EXIT
      trap 'exit 143' TERM
      await "the earlier Jobs were not replaced" replace_jobs
      await "the ConfigMaps did not get the right files" copy_files
      load_facts
      check_domain /etc/resolv.conf
      await "the volumes could not be listed" check_owner
      if has hosts; then await "the hosts were not recorded" exclusively add_hosts; fi
      await "the records could not be read" exclusively for_channels_in_parallel check_record
      await "the manifests were not applied" has_manifests
      # A Job that fails later must not leave the ledgers unprotected.
      await "the volumes were not protected" protect_volumes
      await "the StatefulSets could not be listed" check_sizes
      await "the nodes with other keys were not restarted" restart_foreign_nodes

      # These run at the same time: a new peer needs its channel before it becomes ready, and a broken
      # node needs a restart before it answers.
      set_up &
      roll_out $!
      # The claim of a Fabric CA or of another node may have got its volume meanwhile.
      await "the volumes were not protected" protect_volumes
      await "the records could not be written" exclusively record_completion
      say "done"
    }

    # Records that the files have been carried out, and removes what only earlier files needed. `record_end`
    # stops if others have deployed theirs.
    record_completion() {
      for_channels_in_parallel record_end
      if has hosts; then remove_other_hosts; fi
      close_exposures
      for_each_org orgs remove_unused_servers
    }

    # Sets up volumes, channels and chaincodes. Edits of running channels need only a quorum, so they come
    # before the steps that need each node. Packages, definitions and approvals are read even for untouched
    # channels, because neither the record nor the configuration shows a change of them by hand.
    set_up() {
      for_channels_in_parallel if_recorded check_channel
      for_each_org orgs await "the volumes were not compared" compare_volumes unmarked
      await "the records could not be written" exclusively for_channels_in_parallel if_recorded announce_configuration
      touch "$work/may-restart"

      for_each_channel if_recorded if_touched await "the configuration was not updated" update_configuration
      for_each_org orgs await "the volumes were not compared" compare_volumes marked
      await "the volumes were not marked" exclusively mark_volumes
      await "the volumes were not protected" protect_volumes
      for_channels_in_parallel if_recorded set_up_channel
      # The orderers get all new channels first, so that these elect their leaders at the same time.
      join_orderers
      for_each_channel unless_recorded set_up_channel
      for_each_org orgs install_packages
      for_channels_in_parallel if_touched await_blocks
      if has lacks_package; then
        abort "the channels are set up, but a chaincode could not be packed: \`fabkube check\` says why"
      fi
      for_each_channel for_each_chaincode set_up_chaincode
    }

    # Copies the mounted files to $files, and fails if their checksum differs. Others may be able to edit
    # the ConfigMaps, so the Job uses only these checked copies.
    copy_files() {
      local part
      rm -rf "$files"
      mkdir "$files"
      cp "$FILES"/* "$files"
      [[ $(checksum "$files") == "$CHECKSUM" ]] || fail "they differ from those of this Job"
      # One ConfigMap is too small for a large file.
      for part in "$files"/*.part[0-9][0-9][0-9][0-9]; do cat "$part" >>"${part%.part*}"; done
      split_document
    }

    # Writes why the Job stopped, if it did, as the last line of the log, which `fabkube status` shows.
    finish() {
      [[ ! -e $work/failed ]] || say "stopped: $(head -n 1 "$work/failed" | tee "$TERMINATION_LOG")"
    }
  _nodes.jq: |
    # The states of nodes, and the order of their restarts.

    # Whether a container's status shows that it keeps crashing, or cannot get its image. Restarts count
    # only while it is down, because they may be old.
    def is_failing:
      (.restartCount >= 2 and .state.running == null and .state.terminated.exitCode != 0)
      or (.state.waiting | "\(.reason) \(.message)"
        | test("InvalidImageName|NeverPull|pull.*(not found|manifest unknown|denied|nauthorized|no match)"));

    # Whether a pod's machine has stopped reporting. Such a machine cannot say that the containers are down,
    # nor that they have ended.
    def is_missing:
      (.metadata.deletionTimestamp // "" | . != "" and fromdate < now - 15)
      or (.status.conditions // [] | INDEX(.type)
        | .Ready.status == "False" and .Ready.reason == null and .ContainersReady.status == "True");

    # The state of a node, from its StatefulSet and its pod:
    #   unapplied  its StatefulSet is not that of these manifests
    #   current    ready, with the newest settings       outdated  ready, with old settings
    #   starting   not ready yet                         stuck     not ready, with old settings
    #   failing    it crashes with the newest settings, or its image does not exist
    #   missing    its machine does not answer
    def state($set; $pod):
      ($pod.metadata.labels["controller-revision-hash"] != $set.status.updateRevision) as $is_old
      | if .checksum and .checksum != $set.metadata.annotations["checksum/manifest"] then "unapplied"
        elif $set.metadata.generation != $set.status.observedGeneration then "starting"
        elif $pod | is_missing then "missing"
        elif $pod == null or $pod.metadata.deletionTimestamp then "starting"
        elif any($pod.status.conditions[]?; .type == "Ready" and .status == "True") then
          if $is_old then "outdated" else "current" end
        elif $is_old then "stuck"
        elif any($pod.status | .containerStatuses[]?, .initContainerStatuses[]?; is_failing) then "failing"
        else "starting" end;

    # The state database in the spec of a peer's pod: the argument of `peer/_start.sh` after the folder `unjoin`.
    def state_database:
      [.containers[]?.command[]?] | (map(endswith("/unjoin")) | index(true)) as $at | if $at then .[$at + 1] else null end;

    # Adds `state`, the pod's `uid` and `changes_database` to each node in a list. $lists has the StatefulSets
    # and the pods.
    def with_states($lists):
      ([$lists[] | .kind as $kind | .items[] | {"\($kind) \(.metadata.namespace) \(.metadata.name)": .}]
        | add) as $objects
      | map($objects["PodList \(.namespace) \(.name)-0"] as $pod
        | $objects["StatefulSetList \(.namespace) \(.name)"] as $set
        | .state = state($set; $pod)
        | .changes_database = (($pod.spec | state_database) as $old | $old and $old != ($set.spec.template.spec | state_database))
        | .uid = $pod.metadata.uid);

    # A message that names the missing nodes in a list.
    def missing_nodes:
      map(select(.state == "missing") | "\(.name) is missing: its machine does not answer") | join("; ");

    def id: "\(.namespace)/\(.name)";

    # The peer of a namespace that restarts next, and the peers of its org that have restarted. Nothing if
    # there are none, or if an orderer is next.
    def compared_peers($namespace):
      map(select(.namespace == $namespace))
      | (first(.[] | select(.state == "outdated")) | select(.role == "peer")) as $next
      | map(select([.role, .org, .state] == ["peer", $next.org, "current"])) | select(. != []) | $next, .[];

    # A channel, with the answer of each orderer to a request for the newest block. Further lines name a peer
    # that refuses it, or have `PEER HEIGHT`. $earlier is the result of the previous look, or null.
    def with_answers($lines; $earlier):
      (.orderers | length) as $count
      | {consenters, quorum, is_bft, refusing_peers: $lines[$count:],
         heights: [$lines[$count:][] | capture("^(?<key>[^ ]+) (?<value>[0-9]+)$") | .value |= tonumber] | from_entries,
         orderers: [.orderers | to_entries[] | {node: .value.node, answer: $lines[.key]}],
         earlier: $earlier | {orderers, heights}};

    def newest_block: [.orderers[]?.answer | tonumber?] | max;

    # Gives each orderer of such a channel the state of its node, and a vote:
    #   delivering  it works                        lagging  it still fetches blocks
    #   silent      it has no vote                  refusing it gives this Job no block, but may have a vote
    # The orderers are asked one after another, so under load each is only sure to have the blocks of the
    # previous look. With BFT, one that works can lack the newest block.
    def with_votes($nodes):
      (((.earlier | newest_block) // newest_block // 0) - (if .is_bft then 1 else 0 end)) as $required
      | .orderers[] |= (.state = $nodes[.node // ""].state | .vote =
        if .state | IN(null, "current", "outdated") | not then "silent"
        elif .answer | test("^[0-9]+$") then if (.answer | tonumber) < $required then "lagging" else "delivering" end
        elif .answer | test("SERVICE_UNAVAILABLE|NOT_FOUND") then "silent"
        elif .node or (.answer | test("FORBIDDEN|BAD_REQUEST")) then "refusing"
        else "silent" end);

    # Whether a channel from `with_votes` has a quorum. A Raft orderer delivers blocks only while it knows a
    # leader. An external one that this Job cannot reach may still vote.
    def has_quorum:
      .consenters - (.orderers | map(select(.vote == "silent" and (.node or (.answer | test("UNAVAILABLE"))))) | length) >= .quorum
      or ((.is_bft | not) and any(.orderers[]; .vote == "delivering"));

    # The node that a channel waits for before it can do without the orderer $id, or nothing. Orderers
    # that do not work need not wait for each other, because each gets its turn.
    def obstacle_to($id; $nodes):
      (.orderers[] | select(.node == $id).vote) as $own
      | [.orderers[] | select(.node != $id)] as $others
      | first(
        ($others[] | select(.node and .vote != "delivering")
          | select($own != "silent" or .state == "current")
          | select([$own, .vote, .state] != ["refusing", "refusing", "outdated"])
          | $nodes[.node] + if .state | IN("current", "outdated") then {state: .vote} else {} end),
        (select($own != "silent" and ($others | map(select(.vote != "silent")) | length) < ([.quorum, .consenters - 1] | min))
          | $nodes[$id] | .state = "needed"));

    # Whether a node must be ready before $next restarts. Orderers restart before peers, and the votes say
    # whether a missing one matters.
    def holds_up($next):
      if .state == "outdated" then .role == "orderer" and $next.role == "peer"
      elif .role == "orderer" then .state | IN("current", "missing") | not
      else .state != "current" and $next.role == "peer" end;

    # Whether a peer has restarted, but cannot serve the clients of $next yet: it lacks blocks that $next
    # had at the previous look.
    def lags_behind($next; $channels):
      .name as $name
      | [.role, .namespace, .org, .state] == ["peer", $next.namespace, $next.org, "current"]
        and any($channels[]; (.heights[$name] // 0) < (.earlier.heights[$next.name] // .heights[$next.name] // 0));

    # The node that the Job of a namespace has to restart or wait for; null if all are current and work.
    # $answers has a result of `with_answers` for each running channel, or none. Besides the states and
    # votes above, the node can be:
    #   useless     outdated, and it delivers no blocks
    #   leaderless  outdated, in a channel without a quorum
    #   needed      outdated, but the orderers of other companies cannot do without it
    def next_node($namespace; $answers):
      INDEX(id) as $nodes | ($answers | map(with_votes($nodes))) as $channels
      | def votes: id as $id | [$channels[].orderers[] | select(.node == $id).vote];
      map(if .state != "current" then .
        elif .namespace == $namespace and (.name | IN($channels[].refusing_peers[])) then .state = "refusing"
        elif .role == "orderer" then .state = (first(votes[] | select(IN("refusing", "silent"))) // .state)
        else . end) as $all
      | def own($state): $all[] | select(.namespace == $namespace and .state == $state);
      def turn:
        id as $id | . as $next | [$channels[] | select(any(.orderers[]; .node == $id))] as $joined
        | first($joined[] | select(has_quorum) | obstacle_to($id; $nodes))
          // if any($joined[]; has_quorum | not) then .state = "leaderless"
            else ($all | map(select(holds_up($next))) | min_by(.state != "failing"))
              // first($all[] | select(lags_behind($next; $channels)) | .state = "lagging")
              // if any(votes[]; . != "delivering") then .state = "useless" else . end end;
      first(own("unapplied", "stuck"))
      // ([own("outdated")] | min_by(.role != "orderer", (votes | index("silent") == null, all(. == "delivering"))) | values | turn)
      // first(own("failing", "refusing", "missing", "starting", "silent")) // null;
  _nodes.sh: |
    # Restarts the nodes of this namespace whose pods have old settings.
    is_set_up=false

    # Writes the states of all nodes (see _nodes.jq) to $work/nodes.
    list_nodes() {
      local namespace file=$work/nodes.$BASHPID selector='labelSelector=app.kubernetes.io/component+in+(peer,orderer)'
      for namespace in $(fact namespaces); do
        api GET "/apis/apps/v1/namespaces/$namespace/statefulsets?$selector"
        api GET "/api/v1/namespaces/$namespace/pods?$selector"
      done | get '.nodes | with_states($lists)' --slurpfile lists /dev/stdin >"$file"
      mv "$file" "$work/nodes"
    }

    # Like `get`, with the states from `list_nodes` as input.
    with_nodes() {
      get '$nodes[0] | '"$1" --slurpfile nodes "$work/nodes" "${@:2}"
    }

    # Prints `state namespace name pod-UID` of the node that is next, or nothing. A ready pod may still not
    # work, so the nodes are asked for a block before each restart, and at the end.
    next_node() {
      list_nodes
      : >"$work/answers"
      if $is_set_up || [[ $(with_nodes 'any(.namespace == env.NAMESPACE and .state == "outdated")') == true ]]; then
        with_nodes '.[] | select(.namespace == env.NAMESPACE and .state == "current")
          | "\(.org) \(.name) \(.address) \(.uid)"' >"$work/current"
        with_nodes 'compared_peers(env.NAMESPACE) | "\(.org) \(.name) \(.address)"' >"$work/compared"
        for_each_channel if_recorded ask_for_blocks >"$work/answers"
      fi
      with_nodes 'next_node(env.NAMESPACE; $answers) // empty | "\(.state) \(.namespace) \(.name) \(.uid)"' \
        --slurpfile answers "$work/answers"
    }

    # Prints what the orderers of a channel say, which peers of this namespace refuse to deliver it, and the
    # heights of the `compared_peers`. $work/CHANNEL.look keeps that for the next look.
    ask_for_blocks() {
      local index answer org='' name address uid height look=$work/$channel.look
      : >>"$look"
      {
        for index in $(fact channel.orderers); do
          answer=$(waited=0 newest_block "$index" 2>&1) || true
          echo "${answer##*$'\n'}"
        done
        while read -r org name address uid; do
          [[ ! -e $work/$uid.delivers ]] || continue
          has_line "$(fact channel.peer_orgs)" "$org" || continue
          # A peer from a snapshot says that it lacks the genesis block, but would wait for the newest.
          case $(peer_at "$address" channel fetch 0 /dev/null --channelID "$channel" 2>&1 && echo yes) in
            yes) touch "$work/$uid.delivers" ;;
            *BAD_REQUEST*) echo "$name" ;;
          esac
        done <"$work/current"
        while read -r org name address; do
          has_line "$(fact channel.peer_orgs)" "$org" || continue
          if height=$(height_above 0 "$address" 2>/dev/null); then echo "$name $height"; fi
        done <"$work/compared"
      } | get 'channel | with_answers($lines | split("\n"); $earlier[0])' \
        --rawfile lines /dev/stdin --slurpfile earlier "$look" | tee "$look.new"
      mv "$look.new" "$look"
    }

    # Fails until the StatefulSets and the nodes' Secrets are those of this Job's manifests. kubectl applies
    # objects one by one, and the Secrets may come from elsewhere.
    has_manifests() {
      local name
      list_nodes
      name=$(with_nodes 'first(.[] | select(.state == "unapplied").name)')
      [[ -z $name ]] || ((waited < 20)) ||
        stop_for_other_volumes "Kubernetes has not accepted the StatefulSet $name, probably because its volumes differ"
      [[ -z $name ]] || fail "the StatefulSet $name differs from the manifests of this Job"
      [[ $(checksum "$CERTIFICATES") == "$(fact certificates)" ]] ||
        fail "the Secrets of the nodes have other certificates than your files, so deploy the Secrets again"
    }

    # Prints a sentence for `stop` if orderers still run that the files have dropped. kubectl has already
    # lowered the `minAvailable` of their budget.
    budget_warning() {
      local selector="app.kubernetes.io/component%3Dorderer,app.kubernetes.io/part-of%3D$NETWORK"
      api GET "/apis/apps/v1/namespaces/$NAMESPACE/statefulsets?labelSelector=$selector" |
        get 'select([$list[0].items[]?.metadata.name] - [.nodes[] | select(.namespace == env.NAMESPACE).name] != [])
          | ". Meanwhile, drain no machine: the disruption budget is too low"' \
          --slurpfile list /dev/stdin
    }

    # Fails a step that needs each node of a role, and names those that are missing. Usage: fail_for_missing ROLE
    fail_for_missing() {
      [[ ! -e $work/nodes ]] ||
        with_nodes 'select(any(.state == "missing" and .role == $role)) | missing_nodes' --arg role "$1" >&2
      exit 1
    }

    # Whether a new peer of any namespace has got blocks since this process last asked. With a long ledger,
    # the steps that wait for it take any time.
    peers_catch_up() {
      local file=$work/heights.$BASHPID before
      [[ -e $work/nodes ]] || return
      before=$(cat "$file" 2>/dev/null) || true
      for_each_channel ask_new_peers >"$file" 2>/dev/null
      [[ -s $file && $(<"$file") != "$before" ]]
    }

    # Prints the ledger height in `channel` of each peer that is still starting.
    ask_new_peers() {
      local org='' address root
      org=$(fact channel.orgs.0)
      with_nodes '.[] | select(.role == "peer" and .state == "starting") | "\(.address) \(.root)"' |
        while read -r address root; do
          peer_root=$files/$root peer_at "$address" channel getinfo --channelID "$channel"
        done
    }

    # Returns when the set-up has succeeded, and all nodes are current and work. Usage: roll_out PID_OF_SET_UP
    roll_out() {
      local next last='' seen='' state namespace name uid since=$SECONDS progress=$SECONDS failures=0
      while true; do
        if kill -0 "$1" 2>/dev/null; then
          progress=$SECONDS
        elif ! $is_set_up; then
          wait "$1"
          is_set_up=true
        fi
        next=$(await "the pods could not be listed" next_node)
        if [[ -z $next ]] && $is_set_up; then return; fi
        read -r state namespace name uid <<<"$next"
        [[ $next == "$last" ]] || since=$SECONDS
        if [[ $seen != *"$uid"* ]]; then progress=$SECONDS seen+=" $uid"; fi
        last=$next

        if may_restart "$state" "$namespace" $((SECONDS - since)); then
          await "$name was not restarted" exclusively restart_node "$next"
          failures=0 progress=$SECONDS
        elif [[ $state == failing ]] && ((++failures > 25)); then
          give_up "$name does not start (\`kubectl -n $namespace describe pod $name-0\`, \`fabkube logs $name\`)"
        elif $is_set_up && ((SECONDS - since > PATIENCE)); then
          check_hope "$state" "$name"
        fi
        if ((SECONDS - progress > TIMEOUT)); then
          peers_catch_up || give_up "the network did not become ready within $TIMEOUT seconds: $name is $state"
          progress=$SECONDS
        fi
        # While no node needs this loop, it leaves the CPU to the set-up, but wakes when that ends. Unlike a
        # command in the foreground, `wait` lets a deleted Job end at once.
        if ! $is_set_up && [[ -z $state || $state == starting ]]; then
          timeout 10 tail --pid "$1" --sleep-interval 0.1 --follow /dev/null &
        else
          sleep 2 &
        fi
        wait $! || true
      done
    }

    # Stops for the states that waiting does not cure. Usage: check_hope STATE NODE
    check_hope() {
      case $1 in
        missing) give_up "$(with_nodes missing_nodes)" ;;
        refusing) give_up "$2 runs, but delivers no blocks (\`fabkube logs $2\`)" ;;
        silent) for_each_channel check_orderers ;;
        needed) refuse "too few orderers of other companies answer, so a restart of $2 could cost the quorum" ;;
      esac
    }

    # Succeeds if this Job may restart a node now. A working node waits until the set-up has compared the
    # network with the files. A state must also last: an orderer delivers blocks until it has missed the
    # leader, and an election takes some seconds.
    # Usage: may_restart STATE NAMESPACE SECONDS_IN_THIS_STATE
    may_restart() {
      [[ $2 == "$NAMESPACE" ]] || return
      case $1 in
        stuck) ;;
        outdated) [[ -e $work/may-restart && $3 -ge 8 ]] ;;
        useless) (($3 >= 8)) ;;
        leaderless) (($3 >= 30)) ;;
        *) false ;;
      esac
    }

    # Deletes a node's pod if that node is still next: another Job may have restarted one before this Job
    # got the Lease. Usage: restart_node LINE_FROM_NEXT_NODE
    restart_node() {
      local next name uid
      has_manifests
      next=$(next_node)
      [[ $next == "$1" ]] || return 0
      read -r _ _ name uid <<<"$next"
      # Only `fabkube apply` can search the blocks. A peer that is down loses nothing by a restart.
      [[ $(with_nodes 'any(.uid == $uid and .state == "outdated" and .changes_database)' --arg uid "$uid") == false ]] ||
        stop "$name was not restarted, because its new state database cannot be filled if private data was ever \
    purged (FK1141): run \`fabkube apply\`, which checks that"
      delete_pod "$name" "$uid" "has old settings or certificates"
      forget_lists
    }

    # Deletes a node's pod, or stops if a claim of that pod is being deleted: the claim and its data last only
    # as long as the pod. Usage: delete_pod NODE POD_UID REASON
    delete_pod() {
      local deleted
      deleted=$({
        api GET "/api/v1/namespaces/$NAMESPACE/pods?fieldSelector=metadata.name%3D$1-0"
        api GET "/api/v1/namespaces/$NAMESPACE/persistentvolumeclaims"
      } | jq -nr '[input.items[].spec.volumes[]?.persistentVolumeClaim.claimName] as $mounted
        | [input.items[].metadata | select(.deletionTimestamp).name | select(IN($mounted[]))] | join(", ")')
      [[ -z $deleted ]] || stop "$1 was not restarted, because it would lose the data of $deleted, which somebody has \
    deleted (FK1130): follow \`fabkube explain deleted claim\`"
      say "restarting $1, which $3"
      delete "/api/v1/namespaces/$NAMESPACE/pods/$1-0" "\"uid\": \"$2\""
    }
  _record.jq: |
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
  _record.sh: |
    # Reads and writes the record of a channel (see _record.jq), which `fabkube apply` shares.
    # $work/CHANNEL.record is this Job's copy. It is `null` for a new channel.

    # Prints the channel's record from the cluster as JSON, or `null` if it has none.
    fetch_record() {
      local record
      record=$(with_note channel.record '$note.data.digests | values | parse_record')
      echo "${record:-null}"
    }

    # Like `get`, with the channel as input, and with $record.
    with_record() {
      get 'channel | ($copy[0] // first_record) as $record | '"$1" --slurpfile copy "$work/$channel.record" "${@:2}"
    }

    is_recorded() {
      [[ $(<"$work/$channel.record") != null ]]
    }

    if_recorded() {
      if is_recorded; then "$@"; fi
    }

    unless_recorded() {
      is_recorded || "$@"
    }

    # Succeeds if the record says that exactly these files were carried out, and no change has begun since.
    is_finished() {
      cmp --silent "$work/$channel.record" "$work/$channel.finished"
    }

    # Stops if the files differ from the record in anything but everyday edits.
    check_record() {
      local findings newer is_unfinished has_other_format of_apply removed edits
      fetch_record >"$work/$channel.record"
      findings=$(with_record 'line(newer_keys($record)), $record.unfinished != null, is_changed($record; "format"),
        line(removed_collections($record)), line(refused_edits($record)), finished($record)')
      {
        read -r newer
        read -r is_unfinished
        read -r has_other_format
        IFS= read -r removed
        IFS= read -r edits
        cat >"$work/$channel.finished"
      } <<<"$findings"

      # Files that lack a revocation or a new CA must not be carried out, not even by `apply`.
      [[ -z $newer ]] || stop "these files are older than the network, which has revoked or replaced keys \
    of $newer since: get the newest files, or undo the \`git revert\`, and run \`fabkube apply\` with those"

      if has obstacle; then stop "$(fact obstacle)"; fi
      [[ $is_unfinished == false ]] ||
        stop "\`fabkube apply\` has begun to change this channel, or has removed it: run \`fabkube apply\` with the newest files"
      [[ $has_other_format == false ]] || refuse "another version of fabkube has written the record"
      if ! is_recorded; then
        of_apply=$(with_note channel.record_of_apply true)
        [[ -z $of_apply ]] || refuse "no record says that your files were carried out"
        if has channel.is_followed && has channel.is_bft; then
          refuse "this Job cannot read how a BFT channel defines your organization"
        fi
      fi

      [[ -z $removed ]] || stop "Fabric cannot remove the collection $removed: put it back into network.yaml"
      [[ -n $edits ]] || return 0
      is_recorded || has channel.is_followed || stop_for_genesis_block "$edits"
      stop "your files change $edits, which this Job cannot do: $(remedy_for_edits)"
    }

    # Prints how a running network can get the edits that this Job refuses.
    remedy_for_edits() {
      local doubts
      doubts=$(for_each_channel print_doubt)
      if [[ $doubts == *true* ]]; then
        echo "check with \`fabkube plan\` whether an update can make this edit, or else undo it"
      else
        echo "run \`fabkube apply\`"
      fi
    }

    # Prints ", and change EDITS" for the first channel with edits that this Job refuses, if there is one.
    describe_edits() {
      local edits
      edits=$(for_each_channel print_refused_edits)
      [[ -z $edits ]] || echo ", and change ${edits%%$'\n'*}"
    }

    # Leaves out the genesis block, which has only followed the edits.
    print_refused_edits() {
      fetch_record | get 'channel | ($found[0] // empty) as $record
        | refused_edits($record + {"the first block": .digests["the first block"]}) | select(. != "") | line(.)' --slurpfile found /dev/stdin
    }

    print_doubt() {
      fetch_record | get 'channel | is_doubtful($found[0] // first_record)' --slurpfile found /dev/stdin
    }

    # Stops for edits that a new channel would need. Usage: stop_for_genesis_block EDITS
    stop_for_genesis_block() {
      local remedy="deploy \`fabkube render --new-network\`"
      # Orderers read the genesis block of a system channel when they start, so their volumes have it.
      if has channel.first_bytes && [[ ! -e $files/$channel.block ]]; then
        remedy="run \`fabkube destroy --delete-volumes\`, and $remedy"
      fi
      stop "your files change $1 since the genesis block, which this Job cannot do: if the network has \
    never run, $remedy; otherwise, $(remedy_for_edits)"
    }

    # Refreshes this Job's copy of the record, and stops if others have deployed different files. They can
    # take the Lease between two steps, but may have carried out the same files.
    check_no_other_writer() {
      local found
      found=$(fetch_record)
      [[ $found != "$(<"$work/$channel.record")" ]] || return 0
      echo "$found" >"$work/$channel.record"
      # The answer to this Job's last write may have been lost.
      if cmp --silent "$work/$channel.record" "$work/$channel.sent"; then return; fi
      [[ $(with_record '$record == finished($record)') == true ]] ||
        refuse "other files were deployed while this Job was running; get the newest ones"
    }

    # Replaces the record by the result of a filter for `with_record`. Usage: write_record FILTER
    # [JQ_OPTION...]
    write_record() {
      check_no_other_writer
      with_record "$@" >"$work/$channel.sent"
      if cmp --silent "$work/$channel.record" "$work/$channel.sent"; then return; fi
      get '{apiVersion: "v1", kind: "ConfigMap", metadata: {name: channel.record, labels: .record_labels, annotations: .record_annotations},
        data: {format: "1", "first-blocks": (.first_blocks | join(" ")), digests: ($new[0] | print_record)}}' \
        --slurpfile new "$work/$channel.sent" |
        api PATCH "$config_maps/$(fact channel.record)?fieldManager=fabkube&force=true" --data @- >/dev/null
      cp "$work/$channel.sent" "$work/$channel.record"
    }

    # Like `write_record`, for a filter that would leave a finished record as it is.
    write_unless_finished() {
      if is_finished; then check_no_other_writer; fi
      # The check has refreshed the copy.
      is_finished || write_record "$@"
    }

    # Records both sides of a configuration change before the change is made. So if this Job is killed, the
    # next one knows the value that it finds, even with other files.
    announce_configuration() {
      write_unless_finished 'announced($record; null)'
    }

    # Records that the files have been carried out in `channel`, except for the chaincodes that
    # `note_if_awaited` has listed.
    record_end() {
      touch "$work/$channel.awaited"
      write_unless_finished 'finished_except($record; $names / "\n")' --arg names "$(<"$work/$channel.awaited")"
    }
  _servers.jq: |
    # Finds the chaincode servers and the Services that the files lack.

    # Whether fabkube has rendered an object for this network. Argo CD or an overlay can replace one label.
    def is_rendered_for($network):
      .metadata | .annotations["checksum/manifest"] != null and .ownerReferences == null and .deletionTimestamp == null
        and (.labels["app.kubernetes.io/managed-by"] | IN("fabkube", "Helm"))
        and (.labels | [.["app.kubernetes.io/instance", "app.kubernetes.io/part-of"]] | index($network) != null);

    # The values of a variable in the containers of a workload.
    def variable($name): .spec.template.spec.containers[].env[]? | select(.name == $name).value;

    # Prints `NAME UID PACKAGE` for each server of an org whose name and package are not in the files. Only
    # the annotation shows that fabkube has rendered it for this network, because people copy labels.
    def old_servers($org; $network):
      .items[] | .metadata.name as $name
      | select(.metadata.annotations["fabkube/server"] == "\($network)/\($name)")
      | select([variable("CORE_PEER_LOCALMSPID")][0] == $org.msp_id and ($name | IN($org.servers[]) | not))
      | ([variable("CHAINCODE_ID")][0] | strings) as $package
      | select($package | test("^[!-~]+$") and (IN($org.packages[].id) | not))
      | "\($name) \(.metadata.uid) \($package)";

    # Whether a list of StatefulSets has a peer with this MSP ID that is not among $names.
    def has_other_peer($msp_id; $names):
      [.items[] | select(variable("CORE_PEER_LOCALMSPID") == $msp_id).metadata.name] - $names != [];
  _servers.sh: |
    # Deletes what kubectl leaves behind: the servers of chaincode versions that nothing uses any more, and
    # the Services of exposures that the files have dropped.
    deployments=/apis/apps/v1/namespaces/$NAMESPACE/deployments

    # Deletes the network's external Services that the files lack.
    close_exposures() {
      local name path service uid
      for name in $(fact closed_services); do
        path=/api/v1/namespaces/$NAMESPACE/services/$name
        service=$(api GET "$path")
        [[ $service != null ]] || continue
        uid=$(get '$service[0] | select(is_rendered_for(env.NETWORK)).metadata.uid' --slurpfile service /dev/stdin <<<"$service")
        [[ -n $uid ]] || continue
        check_current_job
        delete "$path" "\"uid\": \"$uid\""
        say "deleted the Service $name, which your files no longer have"
      done
    }

    # Deletes the unused servers of `org`. A failure leaves them to the next Job, or to `fabkube apply`.
    remove_unused_servers() {
      local errors=$work/errors.$BASHPID
      has org.deletes_servers || return 0
      # In a condition, bash would ignore `set -e` for the whole command.
      delete_unused_servers 2>"$errors" &
      wait $! || say "the old chaincode servers of $org stay: $(tail -n 1 "$errors")"
    }

    # The servers are listed first, because kubectl creates newer ones only after the ConfigMap has the
    # name of a newer Job. The Service goes first, because the next Job would not find it on its own.
    delete_unused_servers() {
      local servers stateful_sets uses name uid package
      servers=$(api GET "$deployments" | get '$list[0] | old_servers(org; env.NETWORK)' --slurpfile list /dev/stdin)
      [[ -n $servers ]] || return 0

      stateful_sets=$(api GET "/apis/apps/v1/namespaces/$NAMESPACE/statefulsets")
      if holds '$list[0] | has_other_peer(org.msp_id; [own_nodes.name])' --slurpfile list <(echo "$stateful_sets"); then
        fail "it runs a peer that your files lack"
      fi
      check_unlisted_channels

      uses=$(used_packages)
      while read -r name uid package; do
        if has_line "$uses" "$package"; then continue; fi
        check_current_job
        delete "/api/v1/namespaces/$NAMESPACE/services/$name"
        check_current_job
        delete "$deployments/$name" "\"uid\": \"$uid\""
        say "deleted $name, which no channel uses"
      done <<<"$servers"
    }

    # Fails if a peer of `org` shares a channel with another company, although the files no longer say so.
    # Peers name all members of a channel when they are asked about any definition.
    check_unlisted_channels() {
      local address joined name readiness
      for address in $(fact org.peers); do
        joined=$(joined_channels "$address" | sed 1d)
        for name in $joined; do
          if has_line "$(fact org.channels)" "$name"; then continue; fi
          readiness=$(peer_at "$address" lifecycle chaincode checkcommitreadiness --channelID "$name" --output json \
            --name fabkube-members --version 1 --sequence 1) || fail "its peers do not say who else is in $name"
          holds '($readiness.approvals | keys) - .msp_ids == []' --argjson readiness "$readiness" ||
            fail "its peers still share $name with another company"
        done
      done
    }

    # Prints the IDs of the packages that any peer of `org` uses. Fails unless each peer answers. Peers get
    # the block of a commit at different times, so this waits a little while they disagree.
    used_packages() {
      local address answers attempts=0
      while true; do
        answers=$(for address in $(fact org.peers); do
          peer_at "$address" lifecycle chaincode queryinstalled --output json |
            jq --compact-output --null-input 'input
              | [.installed_chaincodes[]? | select(.references | length > 0).package_id] | sort'
        done)
        if [[ $(sort --unique <<<"$answers") != *$'\n'* ]] || ((++attempts >= 10)); then break; fi
        sleep "$PAUSE"
      done
      jq --raw-output '.[]' <<<"$answers"
    }

    # Fails if other manifests were applied, which may need an old server or Service again.
    check_current_job() {
      local current
      current=$(current_job)
      [[ $current == "$JOB" ]] || fail "other manifests were applied"
    }
  _volumes.jq: |
    # A node's volume claim has a mark that says whose ledgers it has: the genesis blocks of the network,
    # and the CAs of the node's org. It collects all that it has seen, and one of each is a match. It also
    # maps each channel to its genesis block. The first Job to write that wins, and no Job corrects it.
    #
    # Functions with the parameter $claims, a list from Kubernetes, take network.json as their input.

    # Whether the input list and $other have an element in common.
    def overlaps($other): . - $other != .;

    # The mark of a claim as `{blocks, authorities, channels}`, or nothing if it has no valid one.
    def mark:
      .metadata.annotations["fabkube/ledgers"] // empty | fromjson? | objects
      | select([.blocks, .authorities, .channels | type] == ["array", "array", "object"])
      | select(all(.blocks[], .authorities[], .channels[]; type == "string"));

    # Whether each marked volume of the files' nodes has their network, by the name of its claim.
    def matches($claims):
      . as $files
      | [ $claims.items[] | .metadata.name as $name | ($files.claims[$name] // empty) as $authorities | mark
          | {key: $name, value: ((.blocks | overlaps($files.first_blocks)) and (.authorities | overlaps($authorities)))} ]
      | from_entries;

    # The claims of the files' nodes, and those that the network's removed nodes have left.
    def network_claims($claims):
      .claims as $own | $claims.items[] | select($own[.metadata.name] or .metadata.labels["fabkube/network"] == env.NETWORK);

    # The names of the network's claims whose marks are damaged, or from a newer fabkube.
    def unreadable_marks($claims):
      network_claims($claims) | select(.metadata.annotations["fabkube/ledgers"] and [mark] == []).metadata.name;

    # The names of the claims with other CAs. The nodes of another network may all have other names.
    def foreign_claims($claims):
      select(.first_blocks != []) | . as $files
      | [network_claims($claims) | {name: .metadata.name} + mark] as $marks
      | if matches($claims) != {} then
          $marks[] | ($files.claims[.name] // empty) as $authorities | select(.authorities | overlaps($authorities) | not).name
        else
          select([$marks[].authorities[]] | overlaps([$files.claims[][]]) | not)
          | $marks[] | select(.blocks | overlaps($files.first_blocks) | not).name end;

    # The channels for which a mark has another genesis block than the files, as `{channel, block, claim}`.
    def other_blocks($claims):
      .channel_blocks as $wanted
      | [ network_claims($claims) | .metadata.name as $claim | mark.channels | to_entries[]
          | select(.value != ($wanted[.key] // .value)) | {channel: .key, block: .value, claim: $claim} ]
      | unique_by(.channel);

    # The names of the claims whose marks have none of the genesis blocks of the files.
    def doubtful_claims($claims):
      select(.first_blocks != []) | . as $files | (matches($claims) == {}) as $has_only_other_nodes
      | network_claims($claims) | select($has_only_other_nodes or $files.claims[.metadata.name])
      | select(mark.blocks | overlaps($files.first_blocks) | not).metadata.name;

    # The patches for the claims that are named in $compared, if their marks lack something.
    def new_marks($claims; $compared):
      . as $files | $claims.items[] | .metadata.name as $name | (mark // {}) as $old
      | select($files.claims[$name] and ($compared | index($name)))
      | {blocks: ($old.blocks + $files.first_blocks | unique), authorities: ($old.authorities + $files.claims[$name] | unique),
         channels: ($files.channel_blocks + $old.channels)}
      | select(. != $old)
      | {apiVersion: "v1", kind: "PersistentVolumeClaim",
         metadata: {name: $name, labels: {"fabkube/network": env.NETWORK}, annotations: {"fabkube/ledgers": tojson}}};

    # Whether a ConfigMap with a record is from another network, whose volumes are all gone.
    def is_abandoned($map; $claims):
      ($map.data["first-blocks"] // "" | split(" ")) as $blocks
      | .first_blocks != [] and $blocks != []
        and (.first_blocks + [$claims.items[] | mark.blocks[]] | overlaps($blocks) | not);

    # The number of bytes in a Kubernetes quantity, such as `10Gi`.
    def bytes:
      capture("^(?<number>[0-9.e]+)(?<prefix>[a-zA-Z]?)(?<binary>i?)$")
      | (.number | tonumber)
        * pow(if .binary == "i" then 1024 else 1000 end; {m: -1, k: 1, K: 1, M: 2, G: 3, T: 4, P: 5, E: 6}[.prefix] // 0);

    # The claims that are smaller than their StatefulSet says, or have another class.
    def unfit_claims($claims; $sets):
      [.nodes[] | select(.checksum).name] as $own | ($claims.items | INDEX(.metadata.name)) as $found
      | $sets.items[] | .metadata.name as $node | select($node | IN($own[]))
      | .spec.volumeClaimTemplates[]? | .spec as $wanted | $found["\(.metadata.name)-\($node)-0"] // empty
      | select((.spec.resources.requests.storage | bytes) < ($wanted.resources.requests.storage | bytes)
        or ($wanted.storageClassName // .spec.storageClassName) != .spec.storageClassName).metadata.name;
  _volumes.sh: |
    # Compares the files with the volumes of this namespace (see _volumes.jq). The Secrets prove
    # nothing, because kubectl has just overwritten them.
    claims=/api/v1/namespaces/$NAMESPACE/persistentvolumeclaims
    start_again="to delete all ledgers and start again, run \`fabkube destroy --delete-volumes\`"

    # Like `get`, with the claims that were last listed as $claims.
    with_claims() {
      get '$list[0] as $claims | '"$1" --slurpfile list "$work/claims" "${@:2}"
    }

    # Lists the claims, and stops if one has an unreadable mark, the ledgers of another network, or another
    # genesis block.
    check_owner() {
      local findings unreadable foreign other_block copy doubtful channel='' list=$work/claims.$BASHPID
      api GET "$claims" >"$list"
      # Other processes of this Job may be reading the list.
      mv "$list" "$work/claims"
      # Anyone who may edit a claim chooses its mark, so only hex digits of it get into a command.
      findings=$(with_claims '([unreadable_marks($claims)] | join(" ")),
        line(foreign_claims($claims)), line(doubtful_claims($claims)),
        (other_blocks($claims) | map(.block |= (tostring | ltrimstr("sha256:") | gsub("[^0-9a-f]"; "")))
          | line(.[0] // empty | "the volume \(.claim) has the genesis block sha256:\(.block) for \(.channel)"),
            (.[:8] | map("channel-artifacts/replaced-\(.block[:12])/\(.channel).block") | join(" "))), "end"')
      { read -r unreadable; read -r foreign; read -r doubtful; read -r other_block; read -r copy; } <<<"$findings"

      [[ -z $unreadable ]] || stop "the mark of the volume ${unreadable%% *} is damaged, or from a newer fabkube (FK1137): \
    use the fabkube that has last changed this network; if the mark is damaged, run \`kubectl -n $NAMESPACE annotate pvc \
    $unreadable fabkube/ledgers-\` and \`kubectl -n $NAMESPACE delete job $JOB\`, and deploy again"
      if [[ -n $foreign ]]; then
        if has_own_volume; then stop "the volume $foreign is from another network than the others: see \`fabkube status\`"; fi
        stop_for_other_network "the volume $foreign has the ledgers"
      fi
      [[ -z $other_block ]] || stop "$other_block, but your files have another (FK0920)$(describe_edits): if replacedBlocks in \
    fabkube.lock lists it, undo the edit, commit your files, run \`cp $copy channel-artifacts/\` in the folder of \
    fabkube.lock, and deploy again; to change the running network, get the newest files, and $(remedy_for_edits); $start_again"
      [[ -z $doubtful ]] || stop "the volume $doubtful has other genesis blocks than your files, maybe of another \
    network (FK0920): run \`fabkube apply\`, which compares the ledgers; $start_again"
    }

    # Succeeds if the mark of any node's volume matches the network in the files.
    has_own_volume() {
      [[ $(with_claims 'matches($claims) | any') == true ]]
    }

    stop_for_other_network() {
      stop "$1 of another network (FK0920): to keep that network, deploy its files again; $start_again"
    }

    # Stops for a node whose ledger of `channel` has another genesis block. Usage: stop_for_other_block NODE
    stop_for_other_block() {
      local file=$channel.block
      # Only a system channel has a genesis block that the Job does not get.
      [[ -e $files/$file ]] || file=genesis.block
      stop "$1 has joined another channel with the same name, of another network (FK0920): if \`fabkube render\` \
    has replaced its genesis block, run \`fabkube apply\`; to fetch the real \
    genesis block, delete $file and its entry under \`channels\` in fabkube.lock, run \`fabkube channel fetch 0 \
    --channel $channel -o channel-artifacts/$file\`, and deploy again; $start_again"
    }

    stop_for_other_volumes() {
      stop "$1 (FK0921): undo the edit, or run \`fabkube apply\` to enlarge volumes or change the state database"
    }

    # Stops if a claim is smaller than its StatefulSet says, or has another class. After `fabkube destroy`,
    # Kubernetes accepts any StatefulSet, and gives it the old volumes.
    check_sizes() {
      local unfit
      unfit=$(api GET "/apis/apps/v1/namespaces/$NAMESPACE/statefulsets" |
        with_claims 'first(unfit_claims($claims; $sets[0]))' --slurpfile sets /dev/stdin)
      [[ -z $unfit ]] || stop_for_other_volumes "the volume $unfit has another size or class than your files say"
    }

    # Like `get`, with a record's ConfigMap as $note. Prints nothing if that is missing or does not count.
    # Usage: with_note PATH_OF_NAME FILTER
    with_note() {
      local map
      map=$(api GET "$config_maps/$(fact "$1")") || return
      [[ $map == null ]] ||
        with_claims '$map[0] as $note | select(is_abandoned($note; $claims) | not) | '"$2" --slurpfile map /dev/stdin <<<"$map"
    }

    # Compares the ledgers of the nodes of `org` with the files, and lists their claims in $work/compared.
    # `unmarked` selects the volumes that are new, copied or restored from a snapshot. `marked` selects the
    # others, of which only the channels that the mark lacks are compared. Usage: compare_volumes unmarked|marked
    compare_volumes() {
      local name address admin has_no_other_block wanted channels
      with_claims '($claims.items | INDEX(.metadata.name)) as $found
        | own_nodes | "data-\(.name)-0" as $claim | select($network.claims[$claim])
        | (($found[$claim] | mark) // null) as $mark | select(($mark != null) == ($which == "marked"))
        | [.name, .address, if .role == "peer" then "peer" else .admin // "none" end,
           ($mark != null and $mark.blocks - $network.first_blocks == [] | tostring)]
          + (($network.channel_blocks | keys) - ($mark.channels // {} | keys)) | join(" ")' --arg which "$1" |
        while read -r name address admin has_no_other_block wanted; do
          [[ $1 == unmarked || -n $wanted ]] || admin=skip
          case $admin in
            skip) channels='' ;;
            peer) channels=$(joined_channels "$address" | sed 1d) ;;
            # Without an admin endpoint, it has a system channel, which comes first.
            none) channels=$(fact channels.0) ;;
            *) channels=$(ask_orderer "$admin" '' | jq -r '(.systemChannel, .channels[]?).name // empty') ;;
          esac
          [[ $1 == unmarked ]] || channels=$(grep --fixed-strings --line-regexp "${wanted// /$'\n'}" <<<"$channels" || true)
          [[ -z $channels ]] || compare_ledgers "$name" "$address" "$admin" "$channels" "$has_no_other_block"
          echo "data-$name-0" >>"$work/compared"
        done
    }

    # Stops if one of a node's ledgers has another genesis block than the files, or if none can be compared.
    # A mark that has never seen another block vouches for the ledgers that the node does not deliver.
    # Usage: compare_ledgers NODE ADDRESS ADMIN_ENDPOINT CHANNELS MARK_VOUCHES
    compare_ledgers() {
      local channel='' wanted index error is_compared=$5 block=$work/block.$BASHPID
      for channel in $4; do
        [[ -e $work/$channel.entry ]] || continue
        wanted=$(fact channel.first_bytes)
        index=$(orderer_index "$2")
        [[ -n $wanted && ($3 == peer || -n $index) ]] || continue
        if ! error=$(fetch_first_block "$2" "$index" "$block" 2>&1); then
          if $5 && [[ $error == *SERVICE_UNAVAILABLE* ]]; then continue; fi
          [[ $error != *SERVICE_UNAVAILABLE* ]] || ((waited < 60)) ||
            fail "$1 has no leader, maybe because it has started with an earlier genesis block; $start_again"
          [[ $error == *@(FORBIDDEN|NOT_FOUND)* ]] || fail "$error"
          continue
        fi
        [[ $(head --bytes 36 "$block" | base64) == "$wanted" ]] || stop_for_other_block "$1"
        is_compared=true
      done
      channel=''
      $is_compared ||
        refuse "the volume data-$1-0 has ledgers that this Job cannot compare with your files, maybe of another network (FK0920)"
    }

    # Prints the index of a node among the orderers of `channel`, or nothing. Usage: orderer_index ADDRESS
    orderer_index() {
      local index
      for index in $(fact channel.orderers); do
        if [[ $(fact "channel.orderers.$index.address") == "$1" ]]; then
          echo "$index"
          return
        fi
      done
    }

    # Writes a node's genesis block of `channel` to a file.
    # Usage: fetch_first_block ADDRESS INDEX_IF_IT_IS_AN_ORDERER FILE
    fetch_first_block() {
      if [[ -n $2 ]]; then
        at_orderer "$2" channel fetch 0 "$3"
      else
        peer_at "$1" channel fetch 0 "$3" --channelID "$channel"
      fi
    }

    # Adds the network and its channels to the mark of each claim that was compared. Fails while a claim is
    # missing. It needs the Lease, so that no other Job writes another block after the check.
    mark_volumes() {
      local missing name patch
      check_owner
      missing=$(with_claims '(.claims | keys) - [$claims.items[].metadata.name] | .[0] // empty')
      [[ -z $missing ]] || fail "Kubernetes has not created the volume claim $missing"
      touch "$work/compared"
      with_claims 'new_marks($claims; $compared / "\n") | .metadata.name, .' --rawfile compared "$work/compared" |
        while read -r name && read -r patch; do
          api PATCH "$claims/$name?fieldManager=fabkube&force=true" --data "$patch" >/dev/null
        done
    }

    # Gives the claims of the network's StatefulSets their finalizer, or takes it away. A deleted claim takes
    # no new finalizer, and may live only by this one. A pending one may have to be deleted, for another class.
    # The finalizer is only taken from the listed version of a claim, which may have been deleted since.
    protect_volumes() {
      local namespace list answer name patch patch_type=application/strategic-merge-patch+json
      has protection.finalizer || return 0
      for namespace in $(get '.protection.claims | keys[]'); do
        list=/api/v1/namespaces/$namespace/persistentvolumeclaims
        if ! answer=$(api GET "$list" 2>&1); then
          # Manifests from `--org` can lack the brokers, and the Role in their namespace.
          [[ $namespace != "$NAMESPACE" && $answer == *"HTTP 403"* ]] || fail "$answer"
          continue
        fi
        get '.protection as $wanted | $list[0].items[]? | select(.status.phase != "Pending").metadata
          | select(.deletionTimestamp == null and (.name | IN($wanted.claims[$namespace][])))
          | select(any(.finalizers[]?; . == $wanted.finalizer) != $wanted.is_on)
          | .name, ($wanted.patch * {metadata: (if $wanted.is_on then {} else {resourceVersion} end)} | tojson)' \
          --arg namespace "$namespace" --slurpfile list /dev/stdin <<<"$answer" |
          while read -r name && read -r patch; do api PATCH "$list/$name" --data "$patch" >/dev/null; done
      done
    }

    # Restarts the nodes that have started with the Secrets of another network. They can be ready, but serve
    # nobody, so they restart at once, whatever the quorum.
    restart_foreign_nodes() {
      local name uid url root
      api GET "/api/v1/namespaces/$NAMESPACE/pods" | get '
        ($pods[0].items | INDEX(.metadata.name)) as $found | .nodes[] | select(.checksum) as $node
        | $found["\(.name)-0"] | select(.status.podIP and .metadata.deletionTimestamp == null)
        | ([.spec.containers[] | select(.name == $node.role).ports[]] | INDEX(.name) | .admin // .grpc) as $port
        | (.status.podIP | if contains(":") then "[\(.)]" else . end) as $host
        | "\($node.name) \(.metadata.uid) https://\($host):\($port.containerPort) \($node.root)"' \
        --slurpfile pods /dev/stdin >"$work/running"

      while read -r name uid url root; do
        has_foreign_key "$name" "$url" "$files/$root" || continue
        # Volumes from an earlier fabkube have no marks, but their records equal the files.
        has_own_volume || grep --quiet --invert-match --line-regexp null /dev/null "$work"/*.record ||
          stop_for_other_network "$name runs with the keys"
        exclusively delete_pod "$name" "$uid" "runs with the keys of another network"
        forget_lists
      done <"$work/running"
    }

    # Succeeds if a node's TLS certificate is from another CA, or lacks the consenter key in the files.
    # Usage: has_foreign_key NODE URL ROOT_FILE
    has_foreign_key() {
      local key status=0 probe=(curl --silent --globoff --noproxy '*' --max-time 3 --output /dev/null "$2")
      key=$(fact "consenter_keys.$1")
      if [[ -n $key ]]; then
        # The records have shown that the channels know this consenter by the key in the files.
        "${probe[@]}" --insecure --pinnedpubkey "$key" || status=$?
        ((status != 90)) || return 0
      fi
      # OpenSSL checks the issuer before the host name. These codes mean that it is another CA.
      [[ $("${probe[@]}" --cacert "$3" --write-out '%{ssl_verify_result}') == @(7|19|20|21) ]]
    }
