// The peer of the benchmark: `porcupine MODEL FILE…` checks each history with Porcupine, and exits with 1 if one is
// not linearizable. It reads schism's JSON lines and the two formats of Porcupine's test data.
package main

import (
	"bufio"
	"encoding/json"
	"hash/maphash"
	"log"
	"math"
	"os"
	"regexp"
	"strconv"
	"strings"

	"github.com/anishathalye/porcupine"
)

type event struct {
	Process int
	Type, F string
	Key     any
	Value   any
}

var (
	etcdLine = regexp.MustCompile(`jepsen\.util - (\d+)\s+:(\w+)\s+:(\w+)\s+(.*)`)
	kvLine   = regexp.MustCompile(`:process (\d+), :type :(\w+), :f :(\w+), :key "(.*)", :value "?(.*?)"?}`)
)

func parse(line string) (e event, isEvent bool) {
	if strings.HasPrefix(line, `{"`) {
		return e, json.Unmarshal([]byte(line), &e) == nil
	}
	var fields []string
	if strings.HasPrefix(line, "{") {
		fields = kvLine.FindStringSubmatch(line)
		e.Key, e.Value = fields[4], fields[5]
	} else if fields = etcdLine.FindStringSubmatch(line); fields == nil {
		return e, false
	} else if json.Unmarshal([]byte(strings.ReplaceAll(fields[4], " ", ",")), &e.Value) != nil {
		// The value is nil, or the reason for a failure.
		e.Value = nil
	}
	e.Process, _ = strconv.Atoi(fields[1])
	e.Type, e.F = fields[2], fields[3]
	return e, true
}

// read pairs the events. It leaves out the calls that can neither change nor show the state.
func read(path string) (history []porcupine.Operation) {
	file, err := os.Open(path)
	if err != nil {
		log.Panic(err)
	}
	defer file.Close()
	open := map[int]porcupine.Operation{}
	end := func(op porcupine.Operation, e event, at int64) {
		f := op.Input.(event).F
		if e.Type == "info" {
			at = math.MaxInt64
		}
		if e.Type == "ok" || f == "cas" || e.Type == "info" && f != "read" && f != "count" {
			op.Output, op.Return = e, at
			history = append(history, op)
		}
	}
	lines := bufio.NewScanner(file)
	lines.Buffer(nil, 1<<26)
	for at := int64(0); lines.Scan(); at++ {
		if e, isEvent := parse(lines.Text()); isEvent && e.Type == "invoke" {
			open[e.Process] = porcupine.Operation{Input: e, Call: at}
		} else if isEvent {
			end(open[e.Process], e, at)
			delete(open, e.Process)
		}
	}
	for _, op := range open {
		end(op, event{Type: "info"}, 0)
	}
	return history
}

func byKey(history []porcupine.Operation) (parts [][]porcupine.Operation) {
	groups := map[any][]porcupine.Operation{}
	for _, op := range history {
		key := op.Input.(event).Key
		groups[key] = append(groups[key], op)
	}
	for _, group := range groups {
		parts = append(parts, group)
	}
	return parts
}

func model[State comparable](init State, step func(state State, in, out event) (bool, State)) porcupine.Model {
	seed := maphash.MakeSeed()
	return porcupine.Model{
		Partition: byKey,
		Init:      func() any { return init },
		Hash:      func(state any) uint64 { return maphash.Comparable(seed, state.(State)) },
		Step:      func(state, in, out any) (bool, any) { return step(state.(State), in.(event), out.(event)) },
	}
}

type register struct{ value any }

func stepRegister(state register, in, out event) (bool, register) {
	switch in.F {
	case "read":
		return out.Value == state.value, state
	case "write":
		return true, register{in.Value}
	}
	pair := in.Value.([]any)
	if pair[0] == state.value {
		return out.Type != "fail", register{pair[1]}
	}
	return out.Type != "ok", state
}

func stepKv(state string, in, out event) (bool, string) {
	switch in.F {
	case "get":
		return out.Value == state, state
	case "put":
		return true, in.Value.(string)
	}
	return true, state + in.Value.(string)
}

func stepCounter(sum float64, in, out event) (bool, float64) {
	if in.F == "read" {
		return out.Value == sum, sum
	}
	return true, sum + in.Value.(float64)
}

// stock is the state of ../stock-model.ts.
type stock [20]float64

func stepStock(state stock, in, out event) (bool, stock) {
	if in.F == "count" {
		return out.Value == state[int(in.Value.(float64))], state
	}
	args := in.Value.([]any)
	item, amount := int(args[0].(float64)), args[len(args)-1].(float64)
	var result any = state[item] >= amount
	if in.F == "restock" {
		state[item] += amount
		result = state[item]
	} else if result == true {
		state[item] -= amount
		if in.F == "move" {
			state[int(args[1].(float64))] += amount
		}
	}
	return out.Type == "info" || out.Value == result, state
}

func main() {
	var full stock
	for item := range full {
		full[item] = 5
	}
	chosen := map[string]porcupine.Model{
		"register": model(register{}, stepRegister),
		"kv":       model("", stepKv),
		"counter":  model(0.0, stepCounter),
		"stock":    model(full, stepStock),
	}[os.Args[1]]
	code := 0
	for _, path := range os.Args[2:] {
		if !porcupine.CheckOperations(chosen, read(path)) {
			code = 1
		}
	}
	os.Exit(code)
}
