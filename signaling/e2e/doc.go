// Package e2e tests the built program as it is deployed: several machines with a cluster of real NATS servers, and
// each configuration of the hosting guide exactly as printed there. Run it with `make test-deploy`. It is a separate
// module, so that the product does not depend on the NATS server.
package e2e
