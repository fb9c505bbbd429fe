apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 2
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      terminationGracePeriodSeconds: 1
      # The Pods of one version are spread evenly across the healthy nodes.
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels: {app: web}
          matchLabelKeys: [pod-template-hash]
      containers:
        - name: web
          image: localhost/kubelab-toolbox:1
          command: [sleep, infinity]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: db
spec:
  selector:
    matchLabels: {app: db}
  template:
    metadata:
      labels: {app: db}
    spec:
      terminationGracePeriodSeconds: 1
      # It prefers node01, but may run anywhere.
      affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              preference:
                matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [node01]}]
      containers:
        - name: db
          image: localhost/kubelab-toolbox:1
          command: [sleep, infinity]
---
apiVersion: v1
kind: Pod
metadata:
  name: solo
spec:
  nodeName: node01
  terminationGracePeriodSeconds: 1
  containers:
    - name: solo
      image: localhost/kubelab-toolbox:1
      command: [sleep, infinity]
