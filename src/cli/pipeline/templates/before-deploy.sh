# shellcheck shell=bash
# Your own steps before each deployment. `fabkube ci` never overwrites this file.
#
# $name is the environment, and $HOOK_SECRET is its optional secret of that name. A login to a cluster or a registry is saved in
# $KUBECONFIG or $DOCKER_CONFIG, which the job deletes. For example, if fabkube builds your chaincode:
#
#   docker login registry.example.com --username ci --password-stdin <<<"$HOOK_SECRET"
