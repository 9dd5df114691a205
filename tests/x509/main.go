// Prints how Fabric reads each input of a file that has one per line, in base64.
// The test every_accepted_input_reads_the_same_with_go compares this with fabkube.
package main

import (
	"bufio"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"os"
	"slices"
)

func main() {
	file, err := os.Open(os.Args[1])
	if err != nil {
		panic(err)
	}
	out := bufio.NewWriter(os.Stdout)
	defer out.Flush()
	for lines := bufio.NewScanner(file); lines.Scan(); {
		input, err := base64.StdEncoding.DecodeString(lines.Text())
		if err != nil {
			panic(err)
		}
		if list, err := x509.ParseCRL(input); err == nil {
			fmt.Fprintln(out, revocations(list.TBSCertList)...)
		} else {
			fmt.Fprintln(out, certificate(input)...)
		}
	}
}

func refused(reason any) []any {
	return []any{fmt.Sprintf("refused: %q", reason)}
}

func encoded[T ~string | ~[]byte](values ...T) (text string) {
	for _, value := range values {
		text += base64.StdEncoding.EncodeToString([]byte(value)) + ","
	}
	return text
}

// An MSP reads the first block, whatever its label.
func certificate(input []byte) []any {
	block, _ := pem.Decode(input)
	if block == nil {
		return refused("no block")
	}
	c, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return refused(err)
	}
	permits := func(usage x509.ExtKeyUsage) bool {
		return len(c.ExtKeyUsage)+len(c.UnknownExtKeyUsage) == 0 ||
			slices.Contains(c.ExtKeyUsage, usage) || slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageAny)
	}
	return []any{
		encoded(c.Raw, c.RawSubject, c.RawIssuer, c.SerialNumber.Bytes()),
		encoded(c.SubjectKeyId, c.AuthorityKeyId),
		fmt.Sprintf("sha256:%x", sha256.Sum256(c.RawSubjectPublicKeyInfo)),
		encoded(c.Subject.CommonName),
		encoded(c.Subject.OrganizationalUnit...),
		encoded(c.DNSNames...),
		encoded(c.IPAddresses...),
		attributes(extension(c.Extensions, "1.2.3.4.5.6.7.8.1")),
		c.NotBefore.Unix(),
		c.NotAfter.Unix(),
		c.IsCA,
		c.KeyUsage == 0 || c.KeyUsage&x509.KeyUsageCertSign != 0,
		permits(x509.ExtKeyUsageServerAuth),
		permits(x509.ExtKeyUsageClientAuth),
		encoded(pool(input)...),
	}
}

func extension(all []pkix.Extension, oid string) []byte {
	for _, one := range all {
		if one.Id.String() == oid {
			return one.Value
		}
	}
	return nil
}

// The attributes that a chaincode sees, sorted by name.
func attributes(value []byte) (text string) {
	var read struct {
		Attrs map[string]string `json:"attrs"`
	}
	if value != nil && json.Unmarshal(value, &read) != nil {
		return "invalid"
	}
	var names []string
	for name := range read.Attrs {
		names = append(names, name)
	}
	slices.Sort(names)
	for _, name := range names {
		text += encoded(name, read.Attrs[name])
	}
	return text
}

// The checksums of the certificates that CertPool.AppendCertsFromPEM takes for TLS.
func pool(input []byte) (checksums []string) {
	for block, rest := pem.Decode(input); block != nil; block, rest = pem.Decode(rest) {
		if x509.NewCertPool().AppendCertsFromPEM(pem.EncodeToMemory(block)) {
			sum := sha256.Sum256(block.Bytes)
			checksums = append(checksums, fmt.Sprintf("%x", sum[:16]))
		}
	}
	return checksums
}

func revocations(list pkix.TBSCertificateList) []any {
	var authority struct {
		ID []byte `asn1:"optional,tag:0"`
	}
	if _, err := asn1.Unmarshal(extension(list.Extensions, "2.5.29.35"), &authority); err != nil {
		return refused(err)
	}
	var serials [][]byte
	for _, entry := range list.RevokedCertificates {
		if entry.SerialNumber.Sign() >= 0 {
			serials = append(serials, entry.SerialNumber.Bytes())
		}
	}
	return []any{"list", encoded(authority.ID), encoded(serials...)}
}
