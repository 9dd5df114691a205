# Written by `fabkube ci`, which stops if you edit it. Checksum: 2ce4b1a180508d36
spec:
  inputs:
    environment:
      description: The environment that a manual run deploys
      options: ["staging", "eu.prod"]
      default: "staging"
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
      files: [net/.fabkube-version]
    paths: [.cache/fabkube]
    when: always

check:
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
    - if: $CI_COMMIT_BRANCH == "main" && $CI_PIPELINE_SOURCE != "schedule"
  script:
    - bash net/ci/fabkube.sh check
    - test -z "${CI_MERGE_REQUEST_TARGET_BRANCH_NAME:-}" || bash net/ci/fabkube.sh review "$CI_MERGE_REQUEST_TARGET_BRANCH_NAME"

schedule:
  rules:
    - if: $CI_COMMIT_BRANCH == "main" && $CI_PIPELINE_SOURCE == "schedule"
  environment: fabkube-renewal
  resource_group: fabkube-renewal
  script:
    - bash net/ci/fabkube.sh schedule

deploy-staging:
  stage: deploy
  needs: [check]
  rules:
    - if: $CI_COMMIT_BRANCH == "main" && $CI_PIPELINE_SOURCE == "push"
    - if: $CI_COMMIT_BRANCH == "main" && $CI_PIPELINE_SOURCE =~ /^(web|api)$/ && $MANUAL_ENVIRONMENT == "staging"
  environment: "staging"
  resource_group: fabkube-staging
  tags: ["self-hosted"]
  script:
    - bash net/ci/fabkube.sh deploy staging

deploy-eu--prod:
  stage: deploy
  needs: [check, {job: deploy-staging, optional: true}]
  rules:
    - if: $CI_COMMIT_BRANCH == "main" && $CI_PIPELINE_SOURCE == "push"
    - if: $CI_COMMIT_BRANCH == "main" && $CI_PIPELINE_SOURCE =~ /^(web|api)$/ && $MANUAL_ENVIRONMENT == "eu.prod"
  environment: "eu.prod"
  resource_group: fabkube-eu.prod
  tags: ["self-hosted"]
  script:
    - bash net/ci/fabkube.sh deploy eu.prod
