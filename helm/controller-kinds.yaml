# The schemas of the controller's objects, from which templates/controller-crds.yaml makes the
# resource definitions. kubernetes/src/objects.rs parses them.
buckets:
  kind: Bucket
  scope: Namespaced
  description: A bucket in Coffer, with the name of this object.
  columns:
    - {name: On delete, type: string, jsonPath: .spec.deletionPolicy}
  name: &bucket
    type: string
    minLength: 3
    maxLength: 63
    pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$'
  spec:
    type: object
    default: {}
    x-kubernetes-validations:
      - rule: "!has(self.objectLock) || self.versioning"
        message: "objectLock requires versioning: true"
    properties:
      versioning:
        description: Keeps overwritten and deleted objects as versions. Turning it off suspends it.
        type: boolean
        default: false
      quota:
        description: The most bytes that the bucket may hold, as a whole number such as 10Gi.
        x-kubernetes-int-or-string: true
        anyOf: [{type: integer}, {type: string}]
        minimum: 0
        pattern: '^[0-9]+(k|[MGTP]|[KMGTP]i)?$'
      compression:
        description: Which new objects are compressed. Without it, the bucket keeps the mode that it has.
        type: string
        enum: [default, "off", unencrypted, all]
      objectLock:
        description: Enables object lock, which can never be turned off.
        type: object
        properties:
          defaultRetention:
            description: The retention of new versions.
            type: object
            required: [mode]
            oneOf: [{required: [days]}, {required: [years]}]
            properties:
              mode: {type: string, enum: [governance, compliance]}
              days: &count {type: integer, format: int32, minimum: 1, maximum: 2147483647}
              years: *count
      lifecycle:
        description: Rules that delete objects, with the fields of the management API.
        type: array
        maxItems: 1000
        x-kubernetes-list-type: map
        x-kubernetes-list-map-keys: [id]
        items:
          type: object
          required: [id]
          properties:
            id: {type: string, minLength: 1, maxLength: 255}
            enabled: {type: boolean}
            prefix: {type: string}
            tags:
              type: array
              items:
                type: object
                required: [key]
                properties: {key: {type: string}, value: {type: string}}
            largerThan: &bytes {type: integer, format: int64, minimum: 0}
            smallerThan: *bytes
            expireDays: *count
            expireDeleteMarkers: {type: boolean}
            noncurrentDays: *count
            keepNoncurrent: *count
            abortUploadsDays: *count
      policy:
        description: A bucket policy. Allow statements need allowPolicyGrants in the BucketBinding.
        type: object
        required: [Statement]
        properties:
          Version: {type: string, enum: ["2012-10-17"]}
          Id: {type: string}
          Statement:
            type: array
            # Values have several types, but a limited depth. The controller could not parse a
            # deeply nested object, and so no list that contains it.
            items:
              type: object
              additionalProperties:
                x-kubernetes-preserve-unknown-fields: true
                items: &scalar {x-kubernetes-preserve-unknown-fields: true, maxItems: 0, maxProperties: 0}
                additionalProperties:
                  x-kubernetes-preserve-unknown-fields: true
                  items: *scalar
                  additionalProperties:
                    x-kubernetes-preserve-unknown-fields: true
                    items: *scalar
                    maxProperties: 0
      deletionPolicy:
        description: Whether deleting this object keeps the bucket, or deletes it with all its data.
        type: string
        enum: [Retain, Delete]
        default: Retain

bucketaccesses:
  kind: BucketAccess
  scope: Namespaced
  description: An access key for one bucket, in a Secret.
  columns:
    - {name: Bucket, type: string, jsonPath: .spec.bucketName}
    - {name: Permission, type: string, jsonPath: .spec.permission}
  # The name is part of the key's description, which has at most 200 characters.
  name: {type: string, maxLength: 63}
  spec:
    type: object
    required: [bucketName, permission]
    x-kubernetes-validations:
      - rule: self.bucketName == oldSelf.bucketName
        message: bucketName cannot be changed
      - rule: >-
          has(self.secretName) == has(oldSelf.secretName) &&
          (!has(self.secretName) || self.secretName == oldSelf.secretName)
        message: secretName cannot be changed
    properties:
      bucketName: *bucket
      permission:
        description: ReadOnly lists and downloads. ReadWrite also uploads and deletes.
        type: string
        enum: [ReadOnly, ReadWrite]
      prefix:
        description: Limits the key to objects whose names start with this. It is not a pattern.
        type: string
        pattern: '^([^/*?][^*?]*)?$'
        maxLength: 1024
      secretName:
        <<: *bucket
        description: The Secret to write. The default is the name of this object.
        minLength: 1
        maxLength: 253
      rotation:
        description: Any text, such as a date. Changing it replaces the key.
        type: string
        maxLength: 256
      overlapSeconds:
        description: How long the previous key keeps working after a rotation.
        type: integer
        minimum: 0
        maximum: 7776000
        default: 86400

bucketbindings:
  kind: BucketBinding
  scope: Cluster
  description: Says which namespace owns the bucket of this name, and which others may use it.
  columns:
    - {name: Owner, type: string, jsonPath: .spec.namespace}
  name: *bucket
  spec:
    type: object
    required: [namespace]
    x-kubernetes-validations:
      - rule: self.__namespace__ == oldSelf.__namespace__
        message: "namespace cannot be changed: delete the binding, and create it again"
    properties:
      namespace: &namespace
        type: string
        maxLength: 63
        pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$'
      readers:
        description: Further namespaces that may have ReadOnly keys.
        type: array
        items: *namespace
      writers:
        description: Further namespaces that may have ReadOnly and ReadWrite keys.
        type: array
        items: *namespace
      allowPolicyGrants:
        description: Whether the Bucket's policy may have Allow statements.
        type: boolean
