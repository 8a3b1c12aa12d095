package main

import (
	"math"
	"time"

	"github.com/anishathalye/porcupine"
)

const absent uint64 = 0

// register is the specification of one key.
var register = porcupine.Model{
	Init: func() any { return absent },
	Step: func(state, input, _ any) (bool, any) {
		current, o := state.(uint64), input.(operation)
		switch {
		case o.Op == "get":
			return o.Value == current, current
		case o.Op == "put":
			return true, o.Value
		case o.Op == "delete":
			return true, absent
		case o.Expected == current:
			return o.Outcome != "rejected", o.Value
		default:
			return o.Outcome != "ok", current
		}
	},
}

// checkKey checks the operations on one key.
func checkKey(operations []operation, timeout time.Duration) porcupine.CheckResult {
	var history []porcupine.Operation
	for _, o := range operations {
		if o.Outcome == "unknown" {
			if o.Op == "get" {
				continue
			}
			// It may take effect at any later time. After all others is the same as never.
			o.Return = math.MaxInt64
		}
		history = append(history, porcupine.Operation{Input: o, Call: o.Call, Return: o.Return})
	}
	return porcupine.CheckOperationsTimeout(register, history, timeout)
}
