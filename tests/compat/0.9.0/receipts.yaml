# Appended to nebis.yaml for receipts_user.py.
    gateway:
      watch-files: false
      routes:
        django:
          paths: [/django]
          upstream: django
          caller: credential-bound
          receipts: {secret: "${NEBIS_RECEIPTS_SECRET}"}
        express:
          paths: [/express]
          upstream: express
          caller: credential-bound
          receipts: {secret: "${NEBIS_RECEIPTS_SECRET}"}
