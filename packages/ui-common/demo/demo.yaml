# kubelab's demo: browser → Ingress → Service "front" → one of three pods → Service "counter" → one pod → a file on a volume.
apiVersion: v1
kind: Namespace
metadata:
  name: kubelab-demo
---
# The Deployment keeps three frontend pods running. When a node dies, it replaces the pods that were there.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: front
  namespace: kubelab-demo
spec:
  replicas: 3
  selector:
    matchLabels: {app: front}
  template:
    metadata:
      labels: {app: front}
    spec:
      # Spread the pods evenly over the nodes. Dead and cordoned nodes are tainted, so they do not count.
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels: {app: front}
          # During a rolling update, the new pods are spread independently of the old ones.
          matchLabelKeys: [pod-template-hash]
      containers:
        - name: front
          # kubelab builds this Node.js image itself, so no registry is needed. The program is in the ConfigMap at the end.
          image: localhost/kubelab-toolbox:1
          command: [node, /app/front.mjs]
          env:
            # The downward API tells the pod where it runs.
            - name: NODE_NAME
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
          ports:
            - {name: http, containerPort: 8080}
          # The Service only sends requests to a pod while this check succeeds.
          readinessProbe:
            httpGet: {path: /ready, port: http}
            periodSeconds: 2
            timeoutSeconds: 5
          resources:
            requests: {cpu: 10m, memory: 32Mi}
          volumeMounts:
            - {name: app, mountPath: /app}
      volumes:
        - name: app
          configMap: {name: app}
---
# The Service provides one name and one address for all ready pods with this label.
apiVersion: v1
kind: Service
metadata:
  name: front
  namespace: kubelab-demo
spec:
  selector: {app: front}
  ports:
    - {name: http, port: 80, targetPort: http}
---
# The Ingress routes requests for this host from outside the cluster to the Service.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: front
  namespace: kubelab-demo
spec:
  ingressClassName: kubelab
  rules:
    - host: demo.kubelab.localhost
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: front
                port: {name: http}
---
# The claim requests storage that outlives pods. All nodes can mount a volume of the class "shared", so the counter can move to another node.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: count
  namespace: kubelab-demo
spec:
  storageClassName: shared
  accessModes: [ReadWriteMany]
  resources:
    requests: {storage: 1Mi}
---
# The counter has a single pod. If its node dies, no visits are counted until the replacement pod starts.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: counter
  namespace: kubelab-demo
spec:
  replicas: 1
  # During an update, the old pod stops before the new one starts, so they never write the file at the same time.
  strategy: {type: Recreate}
  selector:
    matchLabels: {app: counter}
  template:
    metadata:
      labels: {app: counter}
    spec:
      containers:
        - name: counter
          image: localhost/kubelab-toolbox:1
          command: [node, /app/counter.mjs]
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
          ports:
            - {name: http, containerPort: 8080}
          readinessProbe:
            httpGet: {path: /ready, port: http}
            periodSeconds: 2
            timeoutSeconds: 5
          resources:
            requests: {cpu: 10m, memory: 32Mi}
          volumeMounts:
            - {name: app, mountPath: /app}
            - {name: count, mountPath: /data}
      volumes:
        - name: app
          configMap: {name: app}
        - name: count
          persistentVolumeClaim: {claimName: count}
---
# The frontend finds the counter by this Service's name, which the cluster's DNS resolves.
apiVersion: v1
kind: Service
metadata:
  name: counter
  namespace: kubelab-demo
spec:
  selector: {app: counter}
  ports:
    - {name: http, port: 80, targetPort: http}
---
# Each entry of the ConfigMap is a file under /app in the pods.
apiVersion: v1
kind: ConfigMap
metadata:
  name: app
  namespace: kubelab-demo
data:
