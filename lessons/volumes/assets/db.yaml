apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: db
spec:
  replicas: 2
  selector:
    matchLabels: {app: db}
  template:
    metadata:
      labels: {app: db}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: db
          image: localhost/kubelab-toolbox:1
          command: [sleep, infinity]
          volumeMounts:
            - {name: red, mountPath: /red}
            - {name: blue, mountPath: /blue}
      volumes:
        - name: red
          emptyDir: {}
  # Each Pod gets its own claim from this template.
  volumeClaimTemplates:
    - metadata:
        name: blue
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 1Mi}
