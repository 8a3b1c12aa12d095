# One node. docs/operations/docker.md says how to make secrets/root.key, and what comes next.
services:
  coffer:
    image: coffer
    build: .
    restart: unless-stopped
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    # For this machine alone. Before you remove 127.0.0.1, set up TLS: ports that docker publishes
    # bypass the firewall of the host.
    ports:
      - 127.0.0.1:9000:9000
      - 127.0.0.1:9001:9001
    environment:
      COFFER_ROOT_KEY_FILE: /run/secrets/root_key
      # On a volume of its own, so that a lost or unmounted /data does not become an empty store.
      COFFER_STORE_MARKER: /marker/created
    secrets: [root_key]
    volumes: ["data:/data", "marker:/marker"]

secrets:
  root_key:
    file: ./secrets/root.key

volumes:
  data:
  marker:
