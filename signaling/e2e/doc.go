// Package e2e tests the built program as people deploy it. It runs several machines with a cluster
// of real NATS servers, and each configuration in the hosting guide, exactly as that page prints
// it. `make test-deploy` runs it. It is a separate module, so that the product does not depend on
// the NATS server.
package e2e
