site_name: Nebis
docs_dir: ../../build/site-work/pages
site_dir: ../../build/site
strict: true
validation: {omitted_files: warn, absolute_links: warn, unrecognized_links: warn, anchors: warn}
exclude_docs: "!.*"
not_in_nav: |
  *.md
  !/docs/**/*.md
theme:
  name: material
  font: false
  features: [navigation.tabs, navigation.footer, content.code.copy, search.highlight]
hooks: [anchors.py]
plugins:
  - search: {separator: '[\s\u200b\-.,:;()"，。、：；]+'}
  - offline
# The theme would load these two from the internet.
extra:
  polyfills: [scripts/iframe-worker.js]
extra_css: [site.css]
extra_javascript: [scripts/mermaid.js]
markdown_extensions:
  - md_in_html
  - toc: {permalink: true}
  - pymdownx.superfences:
      custom_fences:
        - {name: mermaid, class: mermaid, format: !!python/name:pymdownx.superfences.fence_code_format ""}
nav:
  - Start:
      - Overview: README.md
      - docs/concepts.md
      - docs/faq.md
      - docs/guarantees.md
      - docs/comparison.md
      - docs/operate/install.md
  - Recipes:
      - docs/recipes/README.md
      - docs/recipes/form.md
      - docs/recipes/order.md
      - docs/recipes/notice.md
      - docs/recipes/webhook.md
      - docs/recipes/refund.md
      - docs/recipes/stock.md
      - docs/recipes/points.md
      - docs/recipes/grpc.md
      - docs/recipes/dubbo.md
      - docs/recipes/tcc.md
  - Gateway:
      - docs/gateway-tutorial.md
      - docs/guide/gateway.md
      - docs/guide/receipts.md
      - docs/guide/clients.md
      - docs/guide/webhooks.md
      - docs/guide/observe.md
      - docs/guide/gateway-deploy.md
  - Spring:
      - docs/spring-tutorial.md
      - docs/guide/spring.md
      - docs/guide/spring-transactions.md
      - docs/guide/spring-crash-test.md
      - docs/guide/spring-connections.md
      - docs/guide/spring-operate.md
      - docs/guide/spring-listeners.md
      - docs/guide/spring-webflux.md
      - docs/guide/spring-cloud.md
      - docs/guide/spring-seata.md
  - C++:
      - docs/guide/cpp.md
      - docs/guide/drogon.md
      - docs/tutorial.md
      - docs/guide/functions.md
      - docs/guide/transactions.md
      - docs/guide/http.md
      - docs/guide/grpc.md
      - docs/guide/testing.md
  - Topics:
      - docs/guide/keys.md
      - docs/guide/callers.md
      - docs/guide/messaging.md
      - docs/guide/steps.md
      - docs/guide/stores.md
      - docs/guide/locks.md
      - docs/guide/business-fields.md
  - Operate:
      - docs/operate/deploy.md
      - docs/operate/monitor.md
      - docs/operate/slow-store.md
      - docs/operate/troubleshoot.md
      - docs/operate/dashboard.md
      - docs/operate/records.md
      - docs/operate/backup.md
      - docs/operate/personal-data.md
      - docs/operate/sealing.md
      - docs/operate/changes.md
      - docs/operate/upgrade.md
      - docs/operate/version-1.md
  - Reference:
      - docs/reference/configuration.md
      - docs/reference/cli.md
      - docs/reference/metrics.md
      - docs/reference/problems.md
      - C++ API: api/cpp/annotated.html
      - C API: api/c/files.html
      - Java API: api/java/index.html
      - docs/compatibility.md
      - docs/reference/conditions.md
      - docs/reference/original-design.md
      - Gateway:
          - docs/reference/gateway.md
          - docs/reference/gateway-callers.md
          - docs/reference/webhooks.md
          - docs/reference/receipts.md
          - docs/reference/receipts-transaction.md
          - docs/reference/receipt-protocol.md
          - docs/reference/receipts-check.md
      - Spring:
          - docs/reference/spring.md
          - docs/reference/spring-transactions.md
          - docs/guide/spring-writes.md
          - docs/reference/spring-connections.md
          - docs/reference/spring-listeners.md
          - docs/reference/spring-rpc.md
          - docs/reference/spring-cloud.md
          - docs/operate/platforms.md
      - C++ and C:
          - docs/reference/cpp-functions.md
          - docs/reference/cpp-libraries.md
          - docs/reference/http-server.md
          - docs/reference/grpc.md
          - docs/guide/coap.md
          - docs/guide/c.md
      - Topics:
          - docs/reference/keys.md
          - docs/reference/senders.md
          - docs/reference/brokers.md
          - docs/reference/steps.md
          - docs/guide/coordinators.md
          - docs/reference/drivers.md
      - Operate:
          - docs/reference/installation.md
          - docs/reference/schema.md
          - docs/operate/shards.md
          - docs/reference/stored-data.md
          - docs/reference/operator-commands.md
          - docs/reference/settlement-files.md
          - docs/reference/admin-api.md
      - Extending:
          - docs/reference/extending.md
          - docs/guide/adapting.md
          - docs/guide/plugins.md
  - Project:
      - docs/performance.md
      - docs/verification.md
      - docs/packaging.md
      - CHANGELOG.md
      - SECURITY.md
      - ARCHITECTURE.md
      - CONTRIBUTING.md
  - 中文:
      - 概览: README.zh.md
      - docs/concepts.zh.md
      - docs/faq.zh.md
      - docs/recipes/README.zh.md
      - docs/recipes/form.zh.md
      - docs/recipes/order.zh.md
      - docs/recipes/notice.zh.md
      - docs/recipes/webhook.zh.md
      - docs/recipes/refund.zh.md
      - docs/recipes/stock.zh.md
      - docs/recipes/points.zh.md
      - docs/recipes/grpc.zh.md
      - docs/recipes/dubbo.zh.md
      - docs/recipes/tcc.zh.md
      - docs/guide/gateway.zh.md
      - docs/guide/webhooks.zh.md
      - docs/spring-tutorial.zh.md
      - docs/guide/spring.zh.md
      - docs/guide/spring-transactions.zh.md
      - docs/guide/spring-writes.zh.md
      - docs/guide/spring-crash-test.zh.md
      - docs/guide/spring-connections.zh.md
      - docs/guide/spring-operate.zh.md
      - docs/guide/spring-listeners.zh.md
      - docs/guide/spring-seata.zh.md
      - docs/guide/keys.zh.md
      - docs/guide/steps.zh.md
      - docs/operate/troubleshoot.zh.md
      - docs/operate/upgrade.zh.md
      - docs/reference/keys.zh.md
      - docs/reference/steps.zh.md
      - docs/reference/spring.zh.md
      - docs/reference/spring-transactions.zh.md
      - docs/reference/spring-connections.zh.md
      - docs/reference/spring-listeners.zh.md
