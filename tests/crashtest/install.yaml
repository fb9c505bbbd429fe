# The manifests that install pod-operator.ts, in the style of a kubebuilder project that expects cert-manager.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: operator
  annotations: {cert-manager.io/inject-ca-from: ops/serving}
webhooks:
- name: defaults.example.com
  admissionReviewVersions: [v1]
  sideEffects: None
  clientConfig:
    service: {name: webhook, namespace: ops}
  objectSelector:
    matchExpressions: [{key: database, operator: Exists}]
  rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [configmaps]}]
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: pairs.example.com
  annotations: {cert-manager.io/inject-ca-from: ops/serving}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Pair, plural: pairs}
  versions:
  - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}
  - {name: v2, served: true, storage: false, schema: {openAPIV3Schema: {type: object}}}
  conversion:
    strategy: Webhook
    webhook:
      conversionReviewVersions: [v1]
      clientConfig:
        service: {name: webhook, namespace: ops, path: /convert}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: serving, namespace: ops}
spec: {secretName: serving, dnsNames: [webhook.ops.svc], issuerRef: {name: self-signed}}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: metrics}
---
apiVersion: v1
kind: Service
metadata: {name: webhook}
spec:
  selector: {app: operator}
  ports: [{port: 443, targetPort: webhook}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: operator, namespace: ops}
spec:
  replicas: 2
  selector:
    matchLabels: {app: operator}
  template:
    metadata:
      labels: {app: operator}
    spec:
      serviceAccountName: operator
      containers:
      - name: manager
        image: controller:latest
        command: [/manager]
        args: [--pod=$(POD_NAME)]
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: GREETING, valueFrom: {configMapKeyRef: {name: settings, key: greeting}}}
        ports: [{name: webhook, containerPort: 9443}]
        volumeMounts:
        - {name: serving, mountPath: /tmp/k8s-webhook-server/serving-certs}
        - {name: settings, mountPath: /kubelab-test.conf, subPath: greeting}
        - {name: own-cert, mountPath: /own}
        - {name: state, mountPath: /etc/kubelab-test}
      volumes:
      - {name: serving, secret: {secretName: serving}}
      - {name: settings, configMap: {name: settings}}
      - {name: own-cert, secret: {secretName: own}}
      - {name: state, emptyDir: {}}
---
apiVersion: v1
kind: Secret
metadata: {name: own}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: operator}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: operator}
rules:
- {apiGroups: [""], resources: [pods, configmaps], verbs: [get]}
- {apiGroups: [""], resources: [secrets], verbs: [create, update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: operator}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: operator}
subjects: [{kind: ServiceAccount, name: operator, namespace: ops}]
