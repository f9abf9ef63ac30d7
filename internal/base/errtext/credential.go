package errtext

// isCredential reports whether a variable looks like a credential, by the rule of [Mask]. The value is "" if it is
// unknown. A suggestive name is enough, because a developer's value is often a placeholder for the deployed one.
func isCredential(name, value string) bool {
	const random = "x7Kq2mP9vL4nR8sT3wZ6"
	suggestive := secretOf(name, random) != "" || secretOf(name, "https://example.com/"+random) != ""
	return suggestive || maskTokens(maskCredentials(value)) != value
}

// SplitCredentials separates the names that look like credentials from the others. The values can be nil.
func SplitCredentials(names []string, values map[string]string) (plain, credentials []string) {
	for _, name := range names {
		if isCredential(name, values[name]) {
			credentials = append(credentials, name)
		} else {
			plain = append(plain, name)
		}
	}
	return plain, credentials
}
