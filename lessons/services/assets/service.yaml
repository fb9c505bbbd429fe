apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  # The Service sends traffic to the Pods with this label.
  selector:
    app: website
  ports:
    # Clients connect to port, and the traffic is forwarded to targetPort on a Pod.
    - port: 80
      targetPort: 80
