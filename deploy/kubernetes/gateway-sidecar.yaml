# An application with a gateway in each of its pods. It needs Kubernetes 1.29 or later.
# On a node:  ACL SETUSER gateway on >PASSWORD ~* &* +raft.gateway +client|list +config|get
# Then:       kubectl create secret generic balsa-gateway --from-literal password=PASSWORD
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop
spec:
  replicas: 2
  selector:
    matchLabels: { app: shop }
  template:
    metadata:
      labels: { app: shop }
    spec:
      initContainers:
        - name: gateway
          image: balsa # Give your registry and tag.
          # This makes it a sidecar, which starts before the application and stops after it.
          restartPolicy: Always
          args:
            - --gateway
            - shop-balsa:6379 # The chart's Service, for a release named shop.
            - --bind
            - 127.0.0.1
            - --masteruser
            - gateway
            - --masterauth-file
            - /etc/balsa/password
          # The kubelet's own HTTP probes cannot reach loopback, so these run in the container.
          # The application starts once the gateway has reached the cluster.
          startupProbe:
            exec: { command: [curl, -fsS, --noproxy, "*", "http://127.0.0.1:8001/readyz"] }
            periodSeconds: 1
            timeoutSeconds: 2
            failureThreshold: 300
          # Remove this probe if the application is of use without the cluster.
          readinessProbe:
            exec: { command: [curl, -fsS, --noproxy, "*", "http://127.0.0.1:8001/readyz"] }
            timeoutSeconds: 2
          livenessProbe:
            exec: { command: [curl, -fsS, --noproxy, "*", "http://127.0.0.1:8001/livez"] }
            periodSeconds: 30
            timeoutSeconds: 5
          resources:
            requests: { cpu: 100m, memory: 128Mi }
            limits: { memory: 512Mi }
          securityContext:
            runAsNonRoot: true
            runAsUser: 1000
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
            seccompProfile: { type: RuntimeDefault }
          # Only this container sees the gateway's password.
          volumeMounts:
            - { name: gateway-login, mountPath: /etc/balsa, readOnly: true }
      containers:
        - name: shop
          image: shop # This is your application. It logs in as a user of the cluster.
          env:
            - { name: REDIS_URL, value: "redis://127.0.0.1:6379" }
      volumes:
        - name: gateway-login
          secret: { secretName: balsa-gateway }
