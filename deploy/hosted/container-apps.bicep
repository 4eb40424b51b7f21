// One validator as an Azure container app that scales to zero, with its store, anchor and identity.
// See docs/operate/deploy.md#hosted-platforms. It matches the types of Azure's API, but has not run on Container Apps.

@description('Prefix of the resources\' names.')
@minLength(2)
@maxLength(24)
param name string = 'zef'

param location string = resourceGroup().location

@description('The store\'s id. Empty: create everything except the app, so that the store can be initialised.')
@maxLength(32)
param storeId string = ''

@description('URL of your own anchor, in which the store is enrolled. Empty: the anchor that this file creates.')
param anchor string = ''

@description('The key is not in the genesis: the validator joins later, or has replaced its key.')
param newcomer bool = false

@description('Appended to the prefixes of the store and of the output `anchor`. Each new key needs another one, such as -2.')
@maxLength(16)
param storeSuffix string = ''

@description('The output of `make image`, in a registry.')
param image string = ''

@description('Host of an Azure container registry on which the identity has the role AcrPull. Empty: the image is public.')
param registry string = ''

@description('Contents of genesis.json.')
param genesis string = ''

@description('Contents of network.json.')
param network string = ''

@description('Contents of validator.key.')
@secure()
param validatorKey string = ''

@secure()
param passphrase string = ''

var storageBlobDataContributor = 'ba92f5b4-2d11-453d-a403-e96b0029c9fe'
var store = 'azure://zef/validator${storeSuffix}?account=${account.name}'
var createdAnchor = 'azure://anchor/validator${storeSuffix}?account=${anchorAccount.name}'
var usedAnchor = empty(anchor) ? createdAnchor : anchor

resource identity 'Microsoft.ManagedIdentity/userAssignedIdentities@2023-01-31' = {
  name: name
  location: location
}

resource account 'Microsoft.Storage/storageAccounts@2023-05-01' = {
  name: 'zef${uniqueString(resourceGroup().id, name)}'
  location: location
  kind: 'StorageV2'
  // Not geo-redundant: failing over to an asynchronous copy would forget votes.
  sku: { name: 'Standard_ZRS' }
  properties: {
    allowBlobPublicAccess: false
    isHnsEnabled: false
    minimumTlsVersion: 'TLS1_2'
    supportsHttpsTrafficOnly: true
  }

  resource blobs 'blobServices' = {
    name: 'default'
    // Soft deletion would keep, and bill, every obsolete WAL slot and checkpoint.
    properties: { deleteRetentionPolicy: { enabled: false } }

    resource container 'containers' = {
      name: 'zef'
      properties: { publicAccess: 'None' }
    }
  }
}

resource keep 'Microsoft.Authorization/locks@2020-05-01' = {
  name: '${name}-store'
  scope: account
  properties: { level: 'CanNotDelete', notes: 'A validator that loses its store needs a new key.' }
}

resource access 'Microsoft.Authorization/roleAssignments@2022-04-01' = {
  name: guid(account.id, identity.id, storageBlobDataContributor)
  scope: account::blobs::container
  properties: {
    principalId: identity.properties.principalId
    principalType: 'ServicePrincipal'
    roleDefinitionId: subscriptionResourceId('Microsoft.Authorization/roleDefinitions', storageBlobDataContributor)
  }
}

// An account of its own, because Azure enables backups and point-in-time restores for whole accounts.
resource anchorAccount 'Microsoft.Storage/storageAccounts@2023-05-01' = {
  name: 'zefanchor${uniqueString(resourceGroup().id, name)}'
  location: location
  kind: 'StorageV2'
  sku: { name: 'Standard_ZRS' }
  properties: {
    allowBlobPublicAccess: false
    isHnsEnabled: false
    minimumTlsVersion: 'TLS1_2'
    supportsHttpsTrafficOnly: true
  }

  resource blobs 'blobServices' = {
    name: 'default'
    properties: {
      isVersioningEnabled: false
      deleteRetentionPolicy: { enabled: false }
      restorePolicy: { enabled: false }
    }

    resource container 'containers' = {
      name: 'anchor'
      properties: { publicAccess: 'None' }
    }
  }
}

resource keepAnchor 'Microsoft.Authorization/locks@2020-05-01' = {
  name: '${name}-anchor'
  scope: anchorAccount
  properties: { level: 'CanNotDelete', notes: 'The validator does not start without its anchor. Never back it up.' }
}

resource anchorAccess 'Microsoft.Authorization/roleAssignments@2022-04-01' = {
  name: guid(anchorAccount.id, identity.id, storageBlobDataContributor)
  scope: anchorAccount::blobs::container
  properties: {
    principalId: identity.properties.principalId
    principalType: 'ServicePrincipal'
    roleDefinitionId: subscriptionResourceId('Microsoft.Authorization/roleDefinitions', storageBlobDataContributor)
  }
}

resource apps 'Microsoft.App/managedEnvironments@2024-03-01' = {
  name: name
  location: location
  properties: {}
}

resource app 'Microsoft.App/containerApps@2024-03-01' = if (!empty(storeId)) {
  name: name
  location: location
  dependsOn: [access, anchorAccess]
  identity: {
    type: 'UserAssigned'
    userAssignedIdentities: { '${identity.id}': {} }
  }
  properties: {
    environmentId: apps.id
    configuration: {
      activeRevisionsMode: 'Single'
      ingress: { external: true, targetPort: 8080, transport: 'http', allowInsecure: false }
      registries: empty(registry) ? [] : [{ server: registry, identity: identity.id }]
      secrets: [
        { name: 'validator-key', value: validatorKey }
        { name: 'passphrase', value: passphrase }
      ]
    }
    template: {
      terminationGracePeriodSeconds: 30
      // A second replica is safe, but the two would take the shards from each other.
      scale: { minReplicas: 0, maxReplicas: 1 }
      containers: [
        {
          name: 'validator'
          image: image
          command: ['with-files']
          args: [
            '/var/lib/zef/genesis.json=GENESIS'
            '/var/lib/zef/network.json=NETWORK'
            '/var/lib/zef/validator.key=VALIDATOR_KEY'
            '/var/lib/zef/passphrase=PASSPHRASE'
            '--'
            'zef'
            'validator'
            '--genesis=/var/lib/zef/genesis.json'
            '--network=/var/lib/zef/network.json'
            '--key=/var/lib/zef/validator.key'
            '--passphrase-file=/var/lib/zef/passphrase'
            '--listen=off'
            '--metrics=off'
            '--log-format=json'
          ]
          env: [
            { name: 'PORT', value: '8080' }
            { name: 'ZEF_STORE', value: store }
            { name: 'ZEF_STORE_ID', value: storeId }
            { name: 'ZEF_ANCHOR', value: usedAnchor }
            { name: 'ZEF_NEWCOMER', value: string(newcomer) }
            { name: 'AZURE_CLIENT_ID', value: identity.properties.clientId }
            { name: 'GENESIS', value: genesis }
            { name: 'NETWORK', value: network }
            { name: 'VALIDATOR_KEY', secretRef: 'validator-key' }
            { name: 'PASSPHRASE', secretRef: 'passphrase' }
          ]
          // A worker can use one core. The price sheet azure-hot assumes this size.
          resources: { cpu: json('1.0'), memory: '2Gi' }
          // Neither probe wakes the validator.
          probes: [
            { type: 'Startup', httpGet: { path: '/readyz', port: 8080 }, periodSeconds: 3, failureThreshold: 10 }
            { type: 'Liveness', httpGet: { path: '/healthz', port: 8080 }, periodSeconds: 30, timeoutSeconds: 10 }
          ]
        }
      ]
    }
  }
}

output store string = store
output anchor string = usedAnchor
output principal string = identity.properties.principalId
output address string = 'https://${name}.${apps.properties.defaultDomain}'
