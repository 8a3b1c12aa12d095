package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
)

// operation is one line of a history.
type operation struct {
	Node int    `json:"node"`
	Key  string `json:"key"`
	// Op is get, put, put-if or delete.
	Op string `json:"op"`
	// Value is what was written or read. Zero means that the key is absent.
	Value uint64 `json:"value"`
	// Expected is the value that a put-if requires.
	Expected uint64 `json:"expected"`
	// Outcome is ok, rejected (the condition of a put-if did not hold) or unknown.
	Outcome string `json:"outcome"`
	// Call and Return are nanoseconds on one clock. Return is ignored if the outcome is unknown.
	Call   int64 `json:"call"`
	Return int64 `json:"return"`
}

func (o operation) validate() error {
	switch {
	case o.Key == "":
		return errors.New("the key is missing")
	case !slices.Contains([]string{"get", "put", "put-if", "delete"}, o.Op):
		return fmt.Errorf("op %q must be get, put, put-if or delete", o.Op)
	case !slices.Contains([]string{"ok", "rejected", "unknown"}, o.Outcome):
		return fmt.Errorf("outcome %q must be ok, rejected or unknown", o.Outcome)
	case o.Outcome == "rejected" && o.Op != "put-if":
		return errors.New("only a put-if can be rejected")
	case o.Outcome != "unknown" && (o.Return == 0 || o.Return < o.Call):
		return errors.New("return is missing, or earlier than call")
	}
	return nil
}

// readHistory parses one JSON object per line, and groups the operations by key.
func readHistory(input io.Reader) (map[string][]operation, error) {
	byKey := map[string][]operation{}
	lines := bufio.NewScanner(input)
	for number := 1; lines.Scan(); number++ {
		line := bytes.TrimSpace(bytes.TrimPrefix(lines.Bytes(), []byte("\ufeff")))
		if len(line) == 0 {
			continue
		}
		var next operation
		err := json.Unmarshal(line, &next)
		if err == nil {
			err = next.validate()
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", number, err)
		}
		byKey[next.Key] = append(byKey[next.Key], next)
	}
	if err := lines.Err(); err != nil {
		return nil, err
	}
	if len(byKey) == 0 {
		return nil, errors.New("the history is empty")
	}
	return byKey, nil
}
