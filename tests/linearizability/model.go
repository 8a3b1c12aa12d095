package main

import (
	"cmp"
	"math"
	"slices"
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
	return porcupine.CheckEventsTimeout(register, inSearchOrder(history), timeout)
}

// inSearchOrder lists the calls and returns by time. Calls with no return between them may be in any
// order, and porcupine tries them as listed. So reads come first, and writes follow as they return:
// in the order of their calls, a burst of thirty requests takes it minutes.
func inSearchOrder(history []porcupine.Operation) []porcupine.Event {
	slices.SortStableFunc(history, func(a, b porcupine.Operation) int { return cmp.Compare(a.Return, b.Return) })
	// By the position of the first return that is not earlier than the call.
	reads, writes := map[int][]porcupine.Event{}, map[int][]porcupine.Event{}
	for id, o := range history {
		next, _ := slices.BinarySearchFunc(history, o.Call, func(o porcupine.Operation, call int64) int {
			return cmp.Compare(o.Return, call)
		})
		calls := writes
		if o.Input.(operation).Op == "get" {
			calls = reads
		}
		calls[next] = append(calls[next], porcupine.Event{Kind: porcupine.CallEvent, Value: o.Input, Id: id})
	}
	var events []porcupine.Event
	for id := range history {
		events = append(append(events, reads[id]...), writes[id]...)
		events = append(events, porcupine.Event{Kind: porcupine.ReturnEvent, Id: id})
	}
	return events
}
