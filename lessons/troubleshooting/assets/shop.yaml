apiVersion: apps/v1
kind: Deployment
metadata:
  name: api
spec:
  selector:
    matchLabels: {app: api}
  template:
    metadata:
      labels: {app: api}
    spec:
      serviceAccountName: api
      terminationGracePeriodSeconds: 1
      containers:
        - name: api
          image: localhost/kubelab-toolbox:1
          command: [node, /app/api.mjs]
          ports:
            - containerPort: 8080
          env:
            - {name: CURRENCY, value: EURO}
            - {name: HOST, value: 127.0.0.1}
          volumeMounts:
            - {name: code, mountPath: /app}
      volumes:
        - name: code
          configMap: {name: api-code}
---
apiVersion: v1
kind: Service
metadata:
  name: api
spec:
  selector: {app: api}
  ports:
    - {port: 80, targetPort: 8080}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: api
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: api
rules:
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [price-list]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: api
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: api}
subjects:
  - {kind: ServiceAccount, name: api}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: prices
data:
  tea: "3"
---
# The program has no bugs. All three faults are in the objects above.
apiVersion: v1
kind: ConfigMap
metadata:
  name: api-code
data:
  api.mjs: |
    import { readFileSync } from 'node:fs';
    import { createServer } from 'node:http';
    import { get } from 'node:https';
    import { json } from 'node:stream/consumers';

    const { CURRENCY, HOST, KUBERNETES_SERVICE_HOST } = process.env;
    if (!['EUR', 'USD'].includes(CURRENCY)) {
      console.error(`CURRENCY must be EUR or USD, but is ${CURRENCY}`);
      process.exit(1);
    }

    const credential = (name) => readFileSync(`/var/run/secrets/kubernetes.io/serviceaccount/${name}`);
    const readPrices = () => new Promise((resolve, reject) => {
      const path = '/api/v1/namespaces/default/configmaps/prices';
      const headers = { authorization: `Bearer ${credential('token')}` };
      get({ host: KUBERNETES_SERVICE_HOST, path, headers, ca: credential('ca.crt') }, resolve).on('error', reject);
    }).then(json);

    createServer(async (request, response) => {
      const { data, message } = await readPrices().catch((error) => error);
      response.end(data ? `Tea costs ${data.tea} ${CURRENCY}.\n` : `No prices: ${message}\n`);
    }).listen(8080, HOST);
