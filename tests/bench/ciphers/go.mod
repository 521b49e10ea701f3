module ciphers

go 1.27

require lukechampine.com/adiantum v1.1.1

require (
	golang.org/x/crypto v0.62.0 // indirect
	golang.org/x/sys v0.51.0 // indirect
)
