# One validator. Copy this directory or use it as the base of an overlay.
# Then set the image, the ConfigMap and the Secrets.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: zef
resources:
  - namespace.yaml
  - config.yaml
  - workers.yaml
  - balancers.yaml
  - controller.yaml
  - network-policies.yaml
# Uncomment to keep the validator's key in a signer instead of the workers:
# components:
#   - signer
images:
  - name: zef
    newName: registry.example.org/zef
    newTag: "0.6.0"
