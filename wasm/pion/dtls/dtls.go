// Package dtls replaces pion/dtls in a browser: see wasm/pion/ice.
package dtls

type SRTPProtectionProfile uint16

// The values are from RFC 5764 and RFC 7714.
const (
	SRTP_AES128_CM_HMAC_SHA1_80 SRTPProtectionProfile = 1
	SRTP_AEAD_AES_128_GCM       SRTPProtectionProfile = 7
	SRTP_AEAD_AES_256_GCM       SRTPProtectionProfile = 8
)
