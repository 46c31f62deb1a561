// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"database/sql"
	"encoding/hex"
	"encoding/json"
	"errors"
	"log"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"runtime/debug"
	"strings"
	"sync/atomic"
)

const (
	ackHeader       = "Nebis-Receipt"
	idHeader        = "Nebis-Receipt-Id"
	pathHeader      = "Nebis-Receipt-Path"
	signatureHeader = "Nebis-Receipt-Signature"
	omitHeader      = "Nebis-Receipt-Omit"
	secretsHeader   = "Nebis-Receipt-Secrets"
	writesHeader    = "Nebis-Receipt-Writes"
	maxBody         = 1 << 20
	maxHeaders      = 32 << 10
)

var (
	actionPattern = regexp.MustCompile(`^/_nebis/receipts/v1/(table|run|close)$`)
	idPattern     = regexp.MustCompile(`^[0-9]{10}-[0-9a-f]{16}-[0-9a-f]{32}$`)
	pathPattern   = regexp.MustCompile(`^/[^?# ]*$`)
)

type txKey struct{}

// Tx returns the transaction for all of a request's writes, or nil if the
// request has no receipt. The handler must not end the transaction.
func Tx(ctx context.Context) *sql.Tx {
	held, _ := ctx.Value(txKey{}).(*heldResponse)
	if held == nil {
		return nil
	}
	held.mayHaveWritten.Store(true)
	return held.tx
}

type middleware struct {
	store   *Store
	secrets []string
	next    http.Handler
}

// Receipts serves the receipt protocol in front of next. It must be the
// server's outermost handler. The secrets are separated by commas.
func Receipts(store *Store, secrets string, next http.Handler) (http.Handler, error) {
	m := &middleware{store, strings.Split(secrets, ","), next}
	for _, secret := range m.secrets {
		if len(secret) < 32 {
			return nil, errors.New("each receipts secret needs at least 32 bytes")
		}
	}
	return m, nil
}

func (m *middleware) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	match := actionPattern.FindStringSubmatch(r.URL.EscapedPath())
	if match == nil {
		m.next.ServeHTTP(w, r)
		return
	}
	action, id, path := match[1], "", ""
	if action != "table" {
		id = r.Header.Get(idHeader)
	}
	if action == "run" {
		path = r.Header.Get(pathHeader)
	}
	switch {
	case !m.verify(r.Header.Get(signatureHeader), action, r.Method, id, path):
		refuse(w, http.StatusForbidden, "bad-signature")
	case action == "table" && r.Method == http.MethodGet:
		body, err := m.store.table(r.Context())
		answer(w, body, err)
	case action == "close" && r.Method == http.MethodPost && idPattern.MatchString(id):
		body, err := m.store.closeAttempt(r.Context(), attemptID(id))
		answer(w, body, err)
	case action == "run" && idPattern.MatchString(id):
		m.run(w, r, attemptID(id), path)
	default:
		refuse(w, http.StatusBadRequest, "bad-request")
	}
}

func (m *middleware) verify(signature string, values ...string) bool {
	for _, secret := range m.secrets {
		mac := hmac.New(sha256.New, []byte(secret))
		mac.Write([]byte(strings.Join(values, "\n")))
		if hmac.Equal([]byte(signature), []byte(hex.EncodeToString(mac.Sum(nil)))) {
			return true
		}
	}
	return false
}

func (m *middleware) run(w http.ResponseWriter, r *http.Request, id attemptID, path string) {
	target, err := url.ParseRequestURI(path)
	if err != nil || !pathPattern.MatchString(path) {
		refuse(w, http.StatusBadRequest, "bad-request")
		return
	}
	tx, refusal, err := m.store.open(id)
	if err != nil {
		fail(w, http.StatusServiceUnavailable, err)
		return
	}
	if refusal != "" {
		refuse(w, http.StatusServiceUnavailable, refusal)
		return
	}
	defer tx.Rollback()

	held := &heldResponse{out: w, tx: tx, id: id, header: http.Header{}, omitted: map[string]bool{}}
	for name := range strings.SplitSeq(r.Header.Get(omitHeader), ",") {
		held.omitted[strings.ToLower(strings.TrimSpace(name))] = true
	}
	held.secrets = strings.Split(strings.ReplaceAll(r.Header.Get(secretsHeader), " ", ""), ",")
	r = r.Clone(context.WithValue(r.Context(), txKey{}, held))
	r.URL.Path, r.URL.RawPath = target.Path, target.RawPath
	r.RequestURI = r.URL.RequestURI()
	r.Header.Del(idHeader)
	r.Header.Del(pathHeader)
	r.Header.Del(signatureHeader)
	r.Header.Del(omitHeader)
	r.Header.Del(secretsHeader)

	defer func() {
		if p := recover(); p != nil {
			if held.released {
				panic(p) // The server must cut the response short.
			}
			log.Printf("receipts: panic: %v\n%s", p, debug.Stack())
			if err := tx.Rollback(); err != nil {
				fail(w, http.StatusInternalServerError, err)
				return
			}
			refuse(w, http.StatusInternalServerError, "rolled-back")
		}
	}()
	m.next.ServeHTTP(held, r)
	held.release(true)
}

// heldResponse holds a response back until its transaction has ended.
type heldResponse struct {
	out      http.ResponseWriter
	tx       *sql.Tx
	id       attemptID
	header   http.Header
	final    http.Header     // header, as it was when the status was set
	omitted  map[string]bool // the headers that the receipt leaves out
	secrets  []string        // the JSON members whose texts it leaves out
	status   int
	body     []byte
	released bool
	err      error

	mayHaveWritten atomic.Bool // Tx has been called
}

func (h *heldResponse) Header() http.Header { return h.header }

func (h *heldResponse) WriteHeader(status int) {
	if h.status == 0 && status >= 200 {
		h.status, h.final = status, h.header.Clone()
		h.final.Del(ackHeader)
	}
}

func (h *heldResponse) Write(p []byte) (int, error) {
	h.WriteHeader(http.StatusOK)
	if h.status == http.StatusNoContent || h.status == http.StatusNotModified {
		return 0, http.ErrBodyNotAllowed
	}
	if !h.released && len(h.body)+len(p) <= maxBody {
		h.body = append(h.body, p...)
		return len(p), nil
	}
	if h.release(false); h.err != nil {
		return 0, h.err
	}
	return h.out.Write(p)
}

func (h *heldResponse) Flush() {
	h.release(false)
	if f, ok := h.out.(http.Flusher); ok {
		f.Flush()
	}
}

// release ends the transaction and sends what was held, once.
func (h *heldResponse) release(complete bool) {
	if h.released {
		return
	}
	h.released = true
	h.WriteHeader(http.StatusOK)
	// The server would guess the type too late for the receipt.
	if _, set := h.final["Content-Type"]; !set && len(h.body) > 0 && h.final.Get("Content-Encoding") == "" {
		h.final.Set("Content-Type", http.DetectContentType(h.body))
	}
	if !h.mayHaveWritten.Load() {
		h.final.Set(writesHeader, "none")
	}
	var ack string
	if ack, h.err = h.end(complete); h.err != nil {
		fail(h.out, http.StatusInternalServerError, h.err)
		return
	}
	maps.Copy(h.out.Header(), h.final)
	h.out.Header().Set(ackHeader, ack)
	h.out.WriteHeader(h.status)
	_, h.err = h.out.Write(h.body)
}

// With a digest of the whole body, a masked copy would let a reader try passwords.
var bodyDigest = regexp.MustCompile(`(?i)^(etag|content-md5|(content-|repr-)?digest)$`)

var textMember = regexp.MustCompile(`"([\w-]{3,24})"\s*:\s*"((?:[^"\\]|\\.)*)"`)

// maskedBody returns the body with asterisks for its secrets, and whether it has one.
func (h *heldResponse) maskedBody() (body []byte, hasSecret bool) {
	body = textMember.ReplaceAllFunc(h.body, func(member []byte) []byte {
		parts := textMember.FindSubmatch(member)
		name := strings.NewReplacer("_", "", "-", "").Replace(strings.ToLower(string(parts[1])))
		for _, secret := range h.secrets {
			if name == secret && strings.Trim(string(parts[2]), "*") != "" {
				hasSecret = true
				return []byte(`"` + string(parts[1]) + `":"***"`)
			}
		}
		return member
	})
	return body, hasSecret
}

// end commits or rolls back. The acknowledgement holds only without an error.
func (h *heldResponse) end(complete bool) (ack string, err error) {
	if h.status >= 500 {
		return "rolled-back", h.tx.Rollback()
	}
	body, hasSecret := h.maskedBody()
	pairs, size := [][2]string{}, 0
	for name, values := range h.final {
		if h.omitted[strings.ToLower(name)] || (hasSecret && bodyDigest.MatchString(name)) {
			continue
		}
		for _, value := range values {
			pairs = append(pairs, [2]string{name, latin1(value)})
			size += len(name) + len(value)
		}
	}
	kept := receipt{Status: h.status, Headers: []byte("[]")}
	if complete && size <= maxHeaders && (!hasSecret || h.status >= 400) {
		kept.Headers, _ = json.Marshal(pairs) // Strings always encode.
		kept.Body = append([]byte{}, body...) // An empty body is not nil.
	}
	if err := sign(h.tx, h.id, kept); err != nil {
		// Rollback fails if the handler has left the transaction, perhaps by a commit.
		if h.tx.Rollback() == nil && h.status >= 400 {
			return "rolled-back", nil
		}
		return "", err
	}
	return "committed", h.tx.Commit()
}

// latin1 turns each byte into one character.
func latin1(s string) string {
	runes := make([]rune, len(s))
	for i := range runes {
		runes[i] = rune(s[i])
	}
	return string(runes)
}

func answer(w http.ResponseWriter, body any, err error) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	if err != nil {
		w.Header().Set(ackHeader, "failed")
		w.WriteHeader(http.StatusServiceUnavailable)
		body = map[string]string{"error": err.Error()} // The gateway logs this.
	} else {
		w.Header().Set(ackHeader, "answered")
	}
	json.NewEncoder(w).Encode(body)
}

func fail(w http.ResponseWriter, status int, err error) {
	log.Printf("receipts: %v", err)
	refuse(w, status, "failed")
}

func refuse(w http.ResponseWriter, status int, ack string) {
	w.Header().Set(ackHeader, ack)
	w.Header().Set("Cache-Control", "no-store")
	http.Error(w, ack, status)
}
