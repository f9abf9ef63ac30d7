# Reads the log of a failed `go test`, with or without -v, and prints the output that explains the failure:
# the messages of each test that failed or never ended, build errors, crashes and data races.
# A test's messages are printed together, even if parallel tests have interrupted them.

BEGIN { limit = 400 } # lines of one test, or of one package's other output

# Build errors appear between the output of other packages, which can pass.
/^# / && owner == "" { building = 1 }
/^(=== |--- |ok |FAIL|PASS$|\? )/ { building = 0 }
building { print; next }

# Separate a test's output that has no final newline from the next line of the testing package.
/^[^ ]/ && match($0, /=== (RUN|PAUSE|CONT|NAME) |--- (PASS|SKIP|FAIL): /) > 1 {
	keep(substr($0, 1, RSTART - 1))
	$0 = substr($0, RSTART)
}

# With -v, these lines name the test that prints next.
/^=== (RUN|PAUSE|CONT|NAME) / {
	owner = $3
	reported = ""
	next
}

# The results of subtests follow their test's result. Any other indented result is text that a test has logged.
/^--- (PASS|SKIP|FAIL): / { reported = $3 }
/^ *--- (PASS|SKIP|FAIL): / && index($3 "/", reported "/") == 1 {
	if ($2 == "FAIL:") {
		owner = $3
		failed[owner] = 1
		keep("")
	} else {
		owner = ""
		passed[$3] = 1
	}
	next
}

# A crash or a data race can interrupt the output of a test that passes.
/^(panic: |fatal error: |SIG[A-Z]+: )/ { owner = "" }
/^WARNING: DATA RACE$/ {
	interrupted = owner
	owner = ""
	racing = 1
}
racing && /^==================$/ {
	owner = interrupted
	racing = 0
	next
}

/^(ok|\?) +\t/ && owner == "" { forget(); next } # otherwise a test has printed the line
/^FAIL\t/ { report(); print; forget(); next }
/^(PASS|FAIL)$/ { owner = ""; next }
{ keep($0) }

# The rest has the errors of make and of the go command, or the output of a killed run.
END { report() }

function keep(line) {
	if (!(owner in count)) {
		owners[++owner_count] = owner
		count[owner] = 0
	}
	if (line != "" || owner == "") lines[owner, ++count[owner]] = line
}

function report(    i, name) {
	for (i = 1; i <= owner_count; i++) {
		name = owners[i]
		if (name in failed) {
			print "--- FAIL: " name
			print_lines(name)
		} else if (name != "" && !(name in passed)) {
			print "--- NO RESULT: " name
			print_lines(name)
		}
	}
	print_lines("")
}

function print_lines(name,    i, omitted) {
	omitted = count[name] - limit
	for (i = 1; i <= count[name]; i++) {
		if (omitted > 0 && i == limit / 2 + 1) {
			print "[" omitted " more lines are in " FILENAME "]"
			i += omitted
		}
		print lines[name, i]
	}
}

function forget() {
	split("", count)
	split("", lines)
	split("", failed)
	split("", passed)
	owner_count = racing = 0
	owner = reported = ""
}
