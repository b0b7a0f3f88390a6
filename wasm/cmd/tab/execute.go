package main

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/raft/node"
	"tabraft/wasm/tab"
)

// This file decodes the page's calls, executes them, and answers.

// stringsPerCall is the number of strings per call in a batch: its ID, its name, and three arguments. For calls other
// than commands, the first argument is a JSON object with all arguments.
const stringsPerCall = 5

// handleBatch executes a batch of calls: see the private member #queue in www/src/client/client.ts.
func (p *page) handleBatch(batch string) {
	texts, err := parseStringArray(batch)
	for ; err == nil && len(texts) > 0; texts = texts[stringsPerCall:] {
		var id uint64
		if id, err = strconv.ParseUint(texts[0], 10, 64); err == nil {
			p.execute(id, texts[1], texts[2:stringsPerCall])
		}
	}
	if err != nil {
		panic(err) // the batch comes from client.ts, so it is always well formed
	}
}

// parseStringArray parses an array of strings as JSON.stringify writes it. Strings without escapes are sliced from the
// input, which is much faster than encoding/json.
func parseStringArray(list string) (texts []string, err error) {
	texts = make([]string, 0, stringsPerCall)
	for rest := list[1:]; rest != "" && rest != "]"; rest = strings.TrimPrefix(rest, ",") {
		end := 1 + strings.IndexByte(rest[1:], '"')
		text := rest[1:end]
		if strings.IndexByte(text, '\\') >= 0 {
			decoder := json.NewDecoder(strings.NewReader(rest))
			if err := decoder.Decode(&text); err != nil {
				return nil, err
			}
			end = int(decoder.InputOffset()) - 1
		}
		texts, rest = append(texts, text), rest[end+1:]
	}
	return texts, nil
}

func (p *page) execute(id uint64, name string, texts []string) {
	if command, ok := commands[name]; ok {
		command.Key, command.Value, command.Old = texts[0], texts[1], texts[2]
		if command.Op == kv.Update {
			var err error
			if command, err = readUpdate(texts[0]); err != nil {
				p.answerCall(id, nil, err)
				return
			}
		}
		p.command(id, command)
		return
	}
	c, isQuery := queries[name]
	if !isQuery {
		c = controls[name]
	}
	settle := func(result any, err error) {
		if !isQuery {
			p.requestUpdate()
		}
		p.answerCall(id, result, err)
	}
	switch {
	case c.replaces:
		p.countReplacing(+1)
		go func() {
			defer p.countReplacing(-1)
			p.invoke(c, texts[0], settle)
		}()
	case c.blocks:
		go p.invoke(c, texts[0], settle)
	default:
		p.invoke(c, texts[0], settle)
	}
}

// readUpdate parses a multi-key transaction, which is an Update of www/src/client/store.ts in JSON.
func readUpdate(text string) (kv.Command, error) {
	var a struct {
		Checks, Writes map[string]*string
		WhileOpen      bool
	}
	if err := decodeStrict([]byte(text), &a); err != nil {
		return kv.Command{}, err
	}
	return kv.Command{Op: kv.Update, Batch: kv.NewBatch(a.Checks, a.Writes, a.WhileOpen)}, nil
}

// command passes a command to the server.
func (p *page) command(id uint64, c kv.Command) {
	if p.server == nil {
		p.answerCall(id, nil, p.noServer())
		return
	}
	p.server.Do(c, func(r tab.Result, err *node.Failure) { p.answer(answer{ID: id, Result: r, Failure: err}) })
}

// invoke executes a call that is not a command.
func (p *page) invoke(c call, text string, done func(any, error)) {
	var a arguments
	switch err := decodeStrict([]byte(text), &a); {
	case err != nil:
		done(nil, err)
	case c.local != nil:
		c.local(p, a)
		done(nil, nil)
	case p.server == nil:
		done(nil, p.noServer())
	case c.needsID && a.ID == raft.None:
		done(nil, invalid("name a server by its id, 16 hex digits"))
	case c.start != nil:
		c.start(p.server, a, done)
	default:
		done(c.do(p.server, a))
	}
}

func (p *page) noServer() error {
	return &node.Failure{Code: tab.CodeStopped, Message: p.failed.Reason}
}

// answerCall answers a call with its result or an error.
func (p *page) answerCall(id uint64, result any, err error) {
	if err != nil {
		p.answer(answer{ID: id, Failure: tab.FailureOf(err, tab.CodeFailed)})
	} else if entries, ok := result.([]kv.Entry); ok {
		go p.answerEntries(id, entries)
	} else {
		p.answer(answer{ID: id, Returned: result})
	}
}

// decodeStrict parses JSON that a user may have written, so unknown fields are errors.
func decodeStrict(text []byte, to any) error {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(to); err != nil {
		return invalid(strings.TrimPrefix(err.Error(), "json: "))
	}
	return nil
}

func invalid(text string) error { return &node.Failure{Code: tab.CodeInvalid, Message: text} }
