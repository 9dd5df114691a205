//! The objects of a user's templates leave the cluster with their files, unless they hold data.

use crate::files::Files;
use crate::network::Network;

const DEFINITION: &str = "
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: mice.e2e.example.com}
spec:
  group: e2e.example.com
  scope: Namespaced
  names: {kind: Mouse, plural: mice}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]";

const REMOVED: &str = "
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop}
spec:
  replicas: 0
  selector: {matchLabels: {app: shop}}
  template: {metadata: {labels: {app: shop}}, spec: {containers: [{name: shop, image: shop}]}}
---
{apiVersion: e2e.example.com/v1, kind: Mouse, metadata: {name: shop}}";

/// With own Endpoints, fabkube also searches those that Kubernetes derives from Services.
const KEPT: &str = "
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  replicas: 0
  selector: {matchLabels: {app: db}}
  template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, image: db}]}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data-db-0, labels: {app: db}}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
---
{apiVersion: v1, kind: Endpoints, metadata: {name: legacy}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: default}, imagePullSecrets: [{name: corp}]}
---
apiVersion: batch/v1
kind: Job
metadata: {name: migrate, labels: {app.kubernetes.io/component: backup}}
spec:
  template:
    metadata: {labels: {app.kubernetes.io/managed-by: fabkube, app.kubernetes.io/instance: e2e-own}}
    spec:
      restartPolicy: Never
      nodeSelector: {machine: none}
      securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
      containers:
      - {name: db, image: db, securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}}";

const FOR_JOBS: &str = "{apiVersion: v1, kind: ResourceQuota, metadata: {name: jobs}}";

pub fn long_removed_or_named() {
    let files = Files::one_org(1);
    let network = Network::new("own", files);
    network.sh(&format!(
        "kubectl apply -f - <<<'{DEFINITION}'; kubectl wait crd/mice.e2e.example.com --for condition=Established
        mkdir templates; echo '{REMOVED}' >templates/removed.yaml; echo '{KEPT}' >templates/kept.yaml
        mkdir templates/job; echo '{FOR_JOBS}' >templates/job/quota.yaml.j2
        kubectl create secret generic login --dry-run=client -o yaml >templates/secret.yaml
        git init -q; echo templates/secret.yaml >.gitignore"
    ));
    network.pipe().unwrap();
    network.sh(
        "fabkube status --wait; kubectl -n $NS get deployment/shop mouse/shop
        rm templates/removed.yaml; git add .; git -c user.name=a -c user.email=a@b commit -qm a
        git clone -q . ../clone; cp -a crypto-config ../clone",
    );

    let output = network.exits(0, "fabkube -C ../clone apply --yes");
    assert_eq!(output.matches("[FK1121]").count(), 1, "{output}");
    network.lacks("deployment/shop");
    let command = output.split('`').find(|text| text.contains(" delete mice"));
    network.sh(command.unwrap());

    let plan = "sed -i /v1.Endpoints/d ../clone/fabkube.lock; fabkube -C ../clone plan --frozen";
    let output = network.exits(0, plan);
    assert!(output.contains("lacks the kind `v1/Endpoints`"), "{output}");

    let output = network.exits(0, "fabkube destroy --delete-volumes --confirm $NS");
    assert_eq!(output.matches("[FK1121]").count(), 3, "{output}");
    network.lacks("statefulset/db");
    network.sh(
        "kubectl -n $NS get pvc/data-db-0 secret/login endpoints/legacy job/migrate quota/jobs
        kubectl -n $NS get serviceaccount default -o yaml | grep corp
        kubectl delete crd mice.e2e.example.com",
    );
}
