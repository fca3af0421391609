# A model server for hall 7. Copy it to clusters/hall/scheduling once the manager has --model-namespaces=training.
apiVersion: gitops-ctl.dev/v1alpha1
kind: ModelDeployment
metadata:
  name: chat
  namespace: training
spec:
  queueName: users
  roles:
    - name: prefill
      template:
        spec:
          containers:
            - name: server
              image: registry.example.net/server:1
              args: [--role=prefill]
              resources:
                requests: {cpu: "60"}
    - name: decode
      size: 2
      topology:
        requiredLevel: topology.gpustack.ai/zone
      template:
        spec:
          containers:
            - name: server
              image: registry.example.net/server:1
              args: [--role=decode]
              resources:
                requests: {cpu: "60"}
