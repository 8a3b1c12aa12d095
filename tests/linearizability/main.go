// Command linearizability checks histories of object requests with porcupine, a checker that
// shares no code with Coffer. The simulator (--cluster --histories DIR) and the cluster tests
// write such histories; history.go describes their format.
//
// Exit codes: 0 linearizable, 1 not linearizable, 2 bad input, 3 no verdict within the timeout.
package main

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

const (
	exitViolation = 1
	exitBadInput  = 2
	exitUndecided = 3
)

func main() {
	timeout := flag.Duration("timeout", time.Minute, "the longest search for one key")
	flag.Parse()
	if flag.NArg() == 0 {
		fmt.Fprintln(os.Stderr, "usage: linearizability [-timeout DURATION] HISTORY...")
		os.Exit(exitBadInput)
	}
	for _, path := range flag.Args() {
		if code := checkFile(path, *timeout); code != 0 {
			os.Exit(code)
		}
	}
	fmt.Printf("linearizable histories: %d\n", flag.NArg())
}

// checkFile prints what is wrong, if anything, and returns the exit code.
func checkFile(path string, timeout time.Duration) int {
	file, err := os.Open(path)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return exitBadInput
	}
	defer file.Close()
	byKey, err := readHistory(file)
	if err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", path, err)
		return exitBadInput
	}
	code := 0
	for _, key := range slices.Sorted(maps.Keys(byKey)) {
		switch checkKey(byKey[key], timeout) {
		case porcupine.Illegal:
			fmt.Printf("%s: key %s is not linearizable\n", path, key)
			return exitViolation
		case porcupine.Unknown:
			fmt.Printf("%s: no verdict on key %s within %v\n", path, key, timeout)
			code = exitUndecided
		}
	}
	return code
}
