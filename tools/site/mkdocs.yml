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
      - docs/guarantees.md
      - docs/install.md
  - Spring:
      - docs/spring/tutorial.md
      - docs/spring/guide.md
      - docs/spring/order.md
      - docs/spring/crash-test.md
      - docs/spring/recipes.md
      - docs/spring/integrations.md
      - docs/spring/details.md
  - Gateway:
      - docs/gateway/guide.md
      - docs/gateway/receipts.md
      - docs/gateway/webhooks.md
  - C++:
      - docs/cpp/guide.md
      - docs/cpp/servers.md
  - Topics:
      - docs/keys.md
      - docs/steps.md
      - docs/messages.md
      - docs/coordinators.md
      - docs/stores.md
  - Operate:
      - docs/operate/deploy.md
      - docs/operate/records.md
      - docs/operate/troubleshoot.md
      - docs/operate/data.md
      - docs/operate/upgrade.md
  - Reference:
      - docs/reference/configuration.md
      - docs/reference/cli.md
      - docs/reference/metrics.md
      - docs/reference/problems.md
      - docs/reference/admin-api.md
      - C++ API: api/cpp/annotated.html
      - C API: api/c/files.html
      - Java API: api/java/index.html
  - Project:
      - docs/performance.md
      - proof/README.md
      - docs/original-design.md
      - CHANGELOG.md
      - SECURITY.md
      - ARCHITECTURE.md
      - CONTRIBUTING.md
  - 中文:
      - 概览: README.zh.md
      - docs/concepts.zh.md
      - docs/spring/tutorial.zh.md
      - docs/spring/guide.zh.md
      - docs/spring/order.zh.md
      - docs/spring/crash-test.zh.md
