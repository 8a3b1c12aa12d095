image: {repository: example.com/coffer}
fullnameOverride: store
rootKey: {existingSecret: keys, key: root}
storeKey: {existingSecret: keys, key: store}
persistence: {existingClaim: old-data}
