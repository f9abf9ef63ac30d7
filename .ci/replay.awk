# Reads the log of `make test-random`, and prints a command that replays each failure.
# It exits with 1 unless both modules passed.

BEGIN { go = "go" }

# A failed test is followed by its failed subtests.
/^--- FAIL: / {
	tests[++failed] = $3
	plans[failed] = ""
	whole[failed] = 0
}

# A numbered subtest is one random plan, which can run alone. Other subtests can share a generator.
/^    --- FAIL: / {
	subtest = substr($3, index($3, "/") + 1)
	if (subtest ~ /^(seed_)?[0-9]+$/) {
		plans[failed] = plans[failed] " " subtest
	} else {
		whole[failed] = 1
	}
}

# A package omits this line after a panic, a timeout or a failed build, which can hide more failures.
/^FAIL$/ { finished = 1 }

/^FAIL\t/ {
	for (i = 1; i <= failed; i++) replay_test($2, i)
	if (!finished || !failed) replay($2)
	named_package = 1
}

/^(FAIL\t|ok )/ { failed = finished = 0 }

/^module (root|integration) exited with / {
	if ($NF == 0) {
		passed++
	} else if (!named_package) { # for example, go.mod is invalid
		replay("./...")
	}
	failed = finished = named_package = 0
	go = "go -C integration"
}

END {
	if (commands != "") print "\nTo replay each failure (see \"Random tests and CI\" in docs/maintaining.md):" commands
	exit (passed != 2)
}

function replay_test(package, i,    count, names, j) {
	count = split(plans[i], names)
	if (whole[i] || count == 0) {
		replay(package " -run '^" tests[i] "$'")
		return
	}
	for (j = 1; j <= count; j++) replay(package " -run '^" tests[i] "$/^" names[j] "$'")
}

function replay(arguments) {
	commands = commands "\nTEST_SEED=" ENVIRON["TEST_SEED"] " TEST_ROUNDS=" ENVIRON["TEST_ROUNDS"]
	commands = commands " " go " test " ENVIRON["REPLAY_FLAGS"] " " arguments
}
