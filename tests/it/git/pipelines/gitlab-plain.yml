# Written by `fabkube ci`, which stops if you edit it. Checksum: 81abf59df842c619
spec:
  inputs:
    environment:
      description: The environment that a manual run deploys
      options: ["production"]
      default: "production"
    digest:
      description: The digest of the destructive steps that you confirm
      regex: ^[0-9a-f]*$
      default: ""
    lose_private_data:
      description: Accept a possible loss of private data
      options: ["false", "true"]
      default: "false"
---
variables:
  GIT_SUBMODULE_STRATEGY: recursive
  GIT_DEPTH: 0
  MANUAL_ENVIRONMENT: "$[[ inputs.environment ]]"
  DIGEST: "$[[ inputs.digest ]]"
  LOSE_PRIVATE_DATA: "$[[ inputs.lose_private_data ]]"
default:
  image: rust:1-trixie # has Rust, curl and git
  cache:
    key:
      prefix: fabkube-$CI_COMMIT_REF_PROTECTED
      files: [.fabkube-version]
    paths: [.cache/fabkube]
    when: always

check:
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
    - if: $CI_COMMIT_BRANCH == "main" && $CI_PIPELINE_SOURCE != "schedule"
  script:
    - bash ci/fabkube.sh check
    - test -z "${CI_MERGE_REQUEST_TARGET_BRANCH_NAME:-}" || bash ci/fabkube.sh review "$CI_MERGE_REQUEST_TARGET_BRANCH_NAME"

schedule:
  rules:
    - if: $CI_COMMIT_BRANCH == "main" && $CI_PIPELINE_SOURCE == "schedule"
  script:
    - bash ci/fabkube.sh schedule

deploy-production:
  stage: deploy
  needs: [check]
  rules:
    - if: $CI_COMMIT_BRANCH == "main" && $CI_PIPELINE_SOURCE == "push"
    - if: $CI_COMMIT_BRANCH == "main" && $CI_PIPELINE_SOURCE =~ /^(web|api)$/ && $MANUAL_ENVIRONMENT == "production"
  environment: "production"
  resource_group: fabkube-production
  script:
    - bash ci/fabkube.sh deploy production
