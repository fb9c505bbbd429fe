apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 3
  # The Pods with this label count as replicas.
  selector:
    matchLabels: {app: web}
  # New Pods are created from this template.
  template:
    metadata:
      labels: {app: web}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: web
          image: localhost/kubelab-toolbox:1
          command: [sleep, infinity]
