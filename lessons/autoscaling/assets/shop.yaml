apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop
spec:
  selector:
    matchLabels: {app: shop}
  template:
    metadata:
      labels: {app: shop}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: shop
          image: localhost/kubelab-toolbox:1
          command: [node, /app/shop.mjs]
          readinessProbe:
            tcpSocket: {port: 8080}
            periodSeconds: 1
          volumeMounts:
            - {name: app, mountPath: /app}
      volumes:
        - name: app
          configMap: {name: shop}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: shop
data:
  shop.mjs: |
    // Each request costs 30 ms of CPU time, on a fast machine as on a slow one.
    import { createServer } from 'node:http';
    const usedMs = () => (process.cpuUsage().user + process.cpuUsage().system) / 1000;
    createServer((request, response) => {
      const until = usedMs() + 30;
      while (usedMs() < until);
      response.end('thank you\n');
    }).listen(8080);
---
apiVersion: v1
kind: Service
metadata:
  name: shop
spec:
  selector: {app: shop}
  ports:
    - {port: 80, targetPort: 8080}
---
apiVersion: v1
kind: Pod
metadata:
  name: customers
spec:
  terminationGracePeriodSeconds: 1
  containers:
    - name: customers
      image: localhost/kubelab-toolbox:1
      command: [sh, -c, 'while sleep 0.25; do timeout 2 wget -q -O /dev/null http://shop & done']
