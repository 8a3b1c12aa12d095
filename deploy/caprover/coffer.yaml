# A one-click app for CapRover, with one node. See docs/operations/caprover.md.
captainVersion: 4

services:
  $$cap_appname:
    image: $$cap_image
    volumes:
      - $$cap_appname-data:/data
    environment:
      COFFER_ROOT_ACCESS_KEY: $$cap_access_key
      COFFER_ROOT_SECRET_KEY: $$cap_secret_key
      COFFER_STORE_KEY: $$cap_store_key
      COFFER_S3_URL: https://$$cap_appname.$$cap_root_domain
      COFFER_MANAGEMENT_URL: https://$$cap_console_domain
      COFFER_TRUSTED_PROXIES: $$cap_proxy_network
      COFFER_TRUSTED_PROXY_SECRET: $$cap_proxy_secret
    caproverExtra:
      containerHttpPort: "9000"

caproverOneClickApp:
  displayName: Coffer
  description: An S3-compatible object store with a console and package registries
  instructions:
    start: You need a Coffer image in a registry that CapRover can pull from.
    end: >-
      In HTTP Settings, connect the console's domain, enable and force HTTPS, and edit the nginx
      configuration as docs/operations/caprover.md describes.
  variables:
    - id: $$cap_image
      label: Image
      description: With its tag.
      validRegex: /^\S+$/
    - id: $$cap_console_domain
      label: Domain of the console
      description: Outside CapRover's root domain, such as console.example.com.
      validRegex: /^[a-z0-9.-]+$/
    - id: $$cap_proxy_network
      label: Subnet of CapRover's nginx
      description: Shown by `docker network inspect captain-overlay-network`.
      validRegex: /^[0-9.]+\/[0-9]+$/
    - id: $$cap_proxy_secret
      label: Proxy secret
      description: It goes into the nginx configuration, and tells nginx from other apps in its subnet.
      defaultValue: $$cap_gen_random_hex(32)
      validRegex: /^[A-Za-z0-9]{32,}$/
    - id: $$cap_access_key
      label: Root access key
      defaultValue: $$cap_gen_random_hex(20)
      validRegex: /^[A-Za-z0-9]{16,}$/
    - id: $$cap_secret_key
      label: Root secret key
      defaultValue: $$cap_gen_random_hex(40)
      validRegex: /^\S{32,}$/
    - id: $$cap_store_key
      label: Store key
      description: Keep a copy in your password manager. It encrypts all stored secrets.
      defaultValue: $$cap_gen_random_hex(64)
      validRegex: /^[0-9a-f]{64}$/
