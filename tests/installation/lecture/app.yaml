# The lecture's application: load → Service "web" → the pods of an image that Docker built → SQLite on a volume.
apiVersion: v1
kind: ConfigMap
metadata: {name: programs}
data:
  db.mjs: |
    import { createServer } from 'node:http';
    import { DatabaseSync } from 'node:sqlite';
    const db = new DatabaseSync('/data/visits.db');
    db.exec('PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; CREATE TABLE IF NOT EXISTS visits (at)');
    createServer((request, response) => {
      if (request.url === '/add') db.prepare('INSERT INTO visits VALUES (?)').run(Date.now());
      response.end(String(db.prepare('SELECT count(*) AS count FROM visits').get().count));
    }).listen(5000);
    process.on('SIGTERM', () => process.exit(0));
  load.mjs: |
    import { get } from 'node:http';
    import { text } from 'node:stream/consumers';
    // Each request has its own connection, and is not repeated if it fails.
    const visit = () => new Promise((resolve, reject) => {
      const options = { agent: false, signal: AbortSignal.timeout(10_000) };
      get('http://web/cgi-bin/visit', options, (response) => {
        resolve(text(response).then((body) => `${response.statusCode} ${body.trim()}`));
      }).on('error', reject);
    });
    setInterval(async () => console.log(await visit().catch((error) => `failed ${error.message}`)), 200);
    process.on('SIGTERM', () => process.exit(0));
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  selector:
    matchLabels: {app: db}
  template:
    metadata:
      labels: {app: db}
    spec:
      nodeSelector: {kubernetes.io/hostname: node-1}
      containers:
        - name: db
          image: localhost/kubelab-toolbox:1
          command: [node, /app/db.mjs]
          readinessProbe: {tcpSocket: {port: 5000}, periodSeconds: 1, timeoutSeconds: 10}
          volumeMounts:
            - {name: app, mountPath: /app}
            - {name: data, mountPath: /data}
      volumes:
        - {name: app, configMap: {name: programs}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Mi}}
---
apiVersion: v1
kind: Service
metadata: {name: db}
spec:
  selector: {app: db}
  ports: [{port: 5000}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 3
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector: {matchLabels: {app: web}}
          matchLabelKeys: [pod-template-hash]
      containers:
        - name: web
          image: kubelab-test/lecture:1
          readinessProbe: {httpGet: {port: 8080}, periodSeconds: 1, timeoutSeconds: 10}
          # Nodes need a moment to stop sending new connections to a terminating pod.
          lifecycle: {preStop: {sleep: {seconds: 5}}}
          resources: {requests: {cpu: 2m}}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  type: NodePort
  selector: {app: web}
  ports: [{port: 80, targetPort: 8080}]
