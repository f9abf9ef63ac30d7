// Package adoption tests `solotick install` and its snippets with real deployment tools on an
// AWS emulator. Run it with `make e2e-adoption`, `make e2e-lifecycle`, `make e2e-upgrade` or `make e2e-adoption-all`.
package adoption
