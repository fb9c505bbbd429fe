apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop-v1
spec:
  selector:
    matchLabels: {app: shop-v1}
  template:
    metadata:
      labels: {app: shop-v1}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: web
          image: localhost/kubelab-toolbox:1
          command: [sh, -c, 'printf shop-v1 > /tmp/index.html; exec httpd -f -p 8080 -h /tmp']
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop-v2
spec:
  selector:
    matchLabels: {app: shop-v2}
  template:
    metadata:
      labels: {app: shop-v2}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: web
          image: localhost/kubelab-toolbox:1
          command: [sh, -c, 'printf shop-v2 > /tmp/index.html; exec httpd -f -p 8080 -h /tmp']
---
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
      terminationGracePeriodSeconds: 1
      containers:
        - name: web
          image: localhost/kubelab-toolbox:1
          command: [sh, -c, 'printf api > /tmp/api; exec httpd -f -p 8080 -h /tmp']
