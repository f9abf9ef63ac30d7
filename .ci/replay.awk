# Copies the output of `go test`, and ends with a command that repeats each failure. A subtest whose name
# ends with a number is one random plan. Other subtests can share a generator, so their whole test is repeated.
{ print; fflush() }
/^--- FAIL: / { tests[++n] = $3 }
/^    --- FAIL: [^\/]+\/(seed_)?[0-9]+ / { if (tests[n] ~ /\//) n++; tests[n] = $3 }
/^FAIL/ { failed = 1 }
/^FAIL\t/ {
	command = "TEST_SEED=" ENVIRON["TEST_SEED"] " TEST_ROUNDS=" ENVIRON["TEST_ROUNDS"]
	command = command ($2 ~ /\/integration(\/|$)/ ? " go -C integration test " : " go test ") $2
	if (n == 0) replay = replay "\n" command # a timeout or a failed build
	for (i = 1; i <= n; i++) {
		sub("/", "$/^", tests[i])
		replay = replay "\n" command " -run '^" tests[i] "$'"
	}
	n = 0
}
END {
	if (replay != "") print "\nTo repeat each failure (see \"Random tests and CI\" in docs/maintaining.md):" replay
	exit failed
}
