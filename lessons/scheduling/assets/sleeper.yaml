apiVersion: apps/v1
kind: Deployment
metadata:
  name: sleeper
spec:
  replicas: 2
  selector:
    matchLabels: {app: sleeper}
  template:
    metadata:
      labels: {app: sleeper}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: sleeper
          image: localhost/kubelab-toolbox:1
          command: [sleep, infinity]
          resources:
            requests: {cpu: 3}
