# A ring of three Ringlet nodes. It needs the Secret `ringlet` with the keys ring-secret and admin-password; see "Containers" in the manual.
apiVersion: v1
kind: Service
metadata:
  name: ringlet-nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true  # no node is ready before it has found the others
  selector: {app.kubernetes.io/name: ringlet}
  ports:
    - {name: peer, port: 7000}
---
apiVersion: v1
kind: Service
metadata:
  name: ringlet
spec:
  selector: {app.kubernetes.io/name: ringlet}
  ports:
    - {name: cql, port: 9042}
    - {name: https, port: 8080}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: ringlet
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: ringlet}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: ringlet
spec:
  serviceName: ringlet-nodes
  replicas: 3
  podManagementPolicy: Parallel  # the ring is founded only when all three respond
  minReadySeconds: 30  # for the others to find a pod at its new address before the next one stops
  selector:
    matchLabels: {app.kubernetes.io/name: ringlet}
  template:
    metadata:
      labels: {app.kubernetes.io/name: ringlet}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 20
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app.kubernetes.io/name: ringlet}
      containers:
        - name: ringlet
          image: ringlet:VERSION
          env:
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: RINGLET_SERVE_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: RINGLET_SERVE_ADVERTISE, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: RINGLET_SERVE_MEMBERS, value: "ringlet-0.ringlet-nodes,ringlet-1.ringlet-nodes,ringlet-2.ringlet-nodes"}
            - {name: RINGLET_SERVE_HOST_NAMES, value: "ringlet,ringlet.$(NAMESPACE),ringlet.$(NAMESPACE).svc,ringlet.$(NAMESPACE).svc.cluster.local"}
            - {name: RINGLET_SERVE_RING_SECRET_FILE, value: /run/secrets/ring-secret}
            - {name: RINGLET_SERVE_ADMIN_PASSWORD_FILE, value: /run/secrets/admin-password}
            - {name: RINGLET_SERVE_DATA, value: /data/ringlet}  # the volume's top directory belongs to root
            - {name: RINGLET_SERVE_MEMORY, value: 256M}
            # For `kubectl exec ringlet-0 -- ringlet ...`.
            - {name: RINGLET_CLI_USER, value: admin}
            - {name: RINGLET_CLI_PASSWORD_FILE, value: /run/secrets/admin-password}
          ports:
            - {name: cql, containerPort: 9042}
            - {name: https, containerPort: 8080}
            - {name: peer, containerPort: 7000}
          # After a crash, a node replays its commit log first.
          startupProbe:
            httpGet: {path: /livez, port: 8080, scheme: HTTPS}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 180
          readinessProbe:
            httpGet: {path: /readyz, port: 8080, scheme: HTTPS}
            periodSeconds: 5
            timeoutSeconds: 5
          # Not /healthz: a restart does not help a node whose disk is full.
          livenessProbe:
            httpGet: {path: /livez, port: 8080, scheme: HTTPS}
            periodSeconds: 20
            timeoutSeconds: 10
            failureThreshold: 6
          resources:
            requests: {cpu: 250m, memory: 512Mi}
            limits: {memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: secrets, mountPath: /run/secrets, readOnly: true}
      volumes:
        - name: secrets
          secret: {secretName: ringlet, defaultMode: 0440}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
