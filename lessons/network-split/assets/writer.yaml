apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: journal
spec:
  storageClassName: shared
  accessModes: [ReadWriteMany]
  resources:
    requests: {storage: 1Mi}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: writer
spec:
  replicas: 1
  selector:
    matchLabels: {app: writer}
  template:
    metadata:
      labels: {app: writer}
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
        - name: writer
          image: localhost/kubelab-toolbox:1
          env:
            - name: NODE
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
          command: [sh, -c, 'while sleep 1; do echo "$(date +%T) $HOSTNAME on $NODE" >> /data/journal; done']
          volumeMounts:
            - {name: journal, mountPath: /data}
      volumes:
        - name: journal
          persistentVolumeClaim: {claimName: journal}
---
# This Pod only lets you read the file.
apiVersion: v1
kind: Pod
metadata:
  name: reader
spec:
  nodeSelector: {kubernetes.io/hostname: controlplane}
  terminationGracePeriodSeconds: 1
  containers:
    - name: reader
      image: localhost/kubelab-toolbox:1
      command: [sleep, infinity]
      volumeMounts:
        - {name: journal, mountPath: /data, readOnly: true}
  volumes:
    - name: journal
      persistentVolumeClaim: {claimName: journal}
