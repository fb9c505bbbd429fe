apiVersion: apps/v1
kind: Deployment
metadata:
  name: stable
spec:
  replicas: 2
  selector:
    matchLabels: {app: stable}
  template:
    metadata:
      labels: {app: stable}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: web
          image: localhost/kubelab-toolbox:1
          command: [sh, -c, 'echo stable > /tmp/index.html; exec httpd -f -p 8080 -h /tmp']
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: canary
spec:
  replicas: 1
  selector:
    matchLabels: {app: canary}
  template:
    metadata:
      labels: {app: canary}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: web
          image: localhost/kubelab-toolbox:1
          command: [sh, -c, 'echo canary > /tmp/index.html; exec httpd -f -p 8080 -h /tmp']
