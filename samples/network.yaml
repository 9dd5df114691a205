# The channels, and their profiles in configtx.yaml.
network:
  channels:
    - name: mychannel
      profile: TwoOrgs
