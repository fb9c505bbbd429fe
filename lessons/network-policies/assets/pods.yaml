# The shop has its own node, because some machines cannot enforce policies between Pods on the same node.
apiVersion: v1
kind: Pod
metadata: {name: web, namespace: shop, labels: {app: web}}
spec:
  nodeName: node01
  terminationGracePeriodSeconds: 1
  containers:
    - name: server
      image: localhost/kubelab-toolbox:1
      command: [sh, -c, 'echo web > /tmp/index.html; exec httpd -f -p 8080 -h /tmp']
---
apiVersion: v1
kind: Pod
metadata: {name: db, namespace: shop, labels: {app: db}}
spec:
  nodeName: node01
  terminationGracePeriodSeconds: 1
  containers:
    - name: server
      image: localhost/kubelab-toolbox:1
      command: [sh, -c, 'echo db > /tmp/index.html; exec httpd -f -p 8080 -h /tmp']
---
apiVersion: v1
kind: Pod
metadata: {name: scraper, namespace: monitoring, labels: {app: scraper}}
spec:
  nodeName: controlplane
  terminationGracePeriodSeconds: 1
  containers:
    - name: server
      image: localhost/kubelab-toolbox:1
      command: [sh, -c, 'echo scraper > /tmp/index.html; exec httpd -f -p 8080 -h /tmp']
---
apiVersion: v1
kind: Pod
metadata: {name: debug, namespace: monitoring, labels: {app: debug}}
spec:
  nodeName: controlplane
  terminationGracePeriodSeconds: 1
  containers:
    - name: server
      image: localhost/kubelab-toolbox:1
      command: [sh, -c, 'echo debug > /tmp/index.html; exec httpd -f -p 8080 -h /tmp']
---
apiVersion: v1
kind: Pod
metadata: {name: visitor, namespace: other, labels: {app: visitor}}
spec:
  nodeName: controlplane
  terminationGracePeriodSeconds: 1
  containers:
    - name: server
      image: localhost/kubelab-toolbox:1
      command: [sh, -c, 'echo visitor > /tmp/index.html; exec httpd -f -p 8080 -h /tmp']
