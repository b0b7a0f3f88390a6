package e2e

import (
	"fmt"
	"testing"
	"time"
)

// A limit is a plain JavaScript baseline that replicates writes without Raft, so no server in a tab can be faster. A
// page posts values to its Worker, which sends them to the Workers of two other tabs. Each Worker writes them to a file
// and replies. The leader's page is notified when two of the three files have a value.
//
// If a follower's page puts a value, its Worker sends the value to the leader's Worker first, as a
// server does.
type limit struct {
	t         *testing.T
	leader    *tab
	followers []*tab
}

func startLimit(t *testing.T, b *browser) *limit {
	url := blankPage(t)
	l := &limit{t, nil, []*tab{b.open(url), b.open(url)}}
	l.leader = b.open(url)
	for i, tb := range l.tabs() {
		tb.eval(limitWorker, nil)
		tb.eval(fmt.Sprintf("ask({file: %q, leads: %v})", fmt.Sprint("limit-", i), tb == l.leader), nil)
		tb.eval(benchMany, nil)
	}
	for i, tb := range l.followers {
		tb.eval(fmt.Sprintf(`connect("limit-%d", false), true`, i), nil)
		if err := l.leader.evalWithin(benchTimeout, fmt.Sprintf(`connect("limit-%d", true)`, i), nil); err != nil {
			t.Fatal(err)
		}
	}
	l.leader.front()
	return l
}

func (l *limit) tabs() []*tab { return append([]*tab{l.leader}, l.followers...) }

// put puts values of 100 bytes in the leader's page.
func (l *limit) put(outstanding, commands, seconds int) putTimes {
	l.t.Helper()
	return l.many(outstanding, commands, seconds, 0)
}

// putCalmly puts one value every benchCalm. The processors go idle in between, which raises the latency.
func (l *limit) putCalmly() putTimes {
	l.t.Helper()
	return l.many(1, benchCommands, 0, benchCalm)
}

func (l *limit) many(outstanding, commands, seconds int, pause time.Duration) (times putTimes) {
	l.t.Helper()
	expression := fmt.Sprintf(`many(() => put("v".repeat(100)), %d, %d, %d, %d)`, outstanding, commands, seconds, pause.Milliseconds())
	used := l.leader.browser.processorTime(func() {
		if err := l.leader.evalWithin(benchTimeout, expression, &times); err != nil {
			l.t.Fatal(err)
		}
	})
	times.cost = used / time.Duration(max(times.Done, 1))
	return times
}

// putLarge puts 100 values of 64 KB at once from a follower's page, three times. It returns the throughput in MB/s, and
// the CPU time per MB.
func (l *limit) putLarge() (speed float64, cost time.Duration) {
	l.t.Helper()
	var posted float64
	l.leader.eval("posted", &posted)
	from := l.followers[0]
	from.front()
	began := time.Now()
	used := from.browser.processorTime(func() {
		err := from.evalWithin(benchTimeout, fmt.Sprintf(`(async () => {
			window.posted = %.0f;
			for (let i = 0; i < 3; i++) await Promise.all(Array.from({length: 100}, () => put("v".repeat(65000))));
		})()`, posted), nil)
		if err != nil {
			l.t.Fatal(err)
		}
	})
	return largeMB / time.Since(began).Seconds(), time.Duration(float64(used) / largeMB)
}

func (l *limit) close() {
	for _, tb := range l.tabs() {
		tb.close()
	}
}

// limitWorker defines a page's Worker and three functions. ask sends the Worker a message and awaits its reply, connect
// gives it a data channel to another tab's Worker, and put replicates a value. Values that are put in one task are
// batched.
const limitWorker = `(() => {
	const worker = new Worker(URL.createObjectURL(new Blob(["(" + (() => {
		const most = 16 << 10, ahead = 128 << 10, step = 32 << 10, channels = [];
		let file, leads, end = 0, told = 0;
		const save = (bytes) => { file.write(bytes, {at: end}); file.flush(); end += bytes.byteLength; };
		const number = (n) => {
			const bytes = new DataView(new ArrayBuffer(8));
			bytes.setFloat64(0, n);
			return bytes;
		};
		// Flow control: at most "ahead" bytes are in flight, and the receiver acknowledges every "step" bytes with one
		// byte.
		const send = (channel) => {
			while (channel.waiting.length > 0 && channel.flying < ahead) {
				channel.flying += channel.waiting[0].length;
				channel.send(channel.waiting.shift());
			}
		};
		const put = (bytes) => {
			for (const channel of channels) {
				for (let at = 0; at < bytes.length; at += most) channel.waiting.push(bytes.subarray(at, at + most));
				send(channel);
			}
			if (!leads) return;
			save(bytes);
			tell();
		};
		// A value is replicated when this file and that of one follower have it.
		const tell = () => {
			const have = Math.min(end, Math.max(...channels.map((channel) => channel.have ?? 0)));
			if (have <= told) return;
			postMessage({have: told = have});
			for (const channel of channels) if (channel.asks) channel.send(number(told));
		};
		const take = (channel) => new Promise((done) => {
			channels.push(channel);
			Object.assign(channel, {binaryType: "arraybuffer", waiting: [], flying: 0, taken: 0});
			channel.onopen = () => done("open");
			channel.onmessage = ({data}) => {
				if (data.byteLength === 1) { channel.flying -= step; send(channel); return; }
				if (data.byteLength === 8) { channel.have = new DataView(data).getFloat64(0); tell(); return; }
				if (leads) {
					channel.asks = true;
					put(new Uint8Array(data));
				} else {
					save(new Uint8Array(data));
					channel.send(number(end));
				}
				for (channel.taken += data.byteLength; channel.taken >= step; channel.taken -= step) channel.send(new Uint8Array(1));
			};
		});
		const open = async (name) => {
			const folder = await navigator.storage.getDirectory();
			file = await (await folder.getFileHandle(name, {create: true})).createSyncAccessHandle();
			return "file";
		};
		onmessage = async ({data}) => {
			if (Array.isArray(data)) put(new TextEncoder().encode(data.join("")));
			else if (data.file) postMessage(await open(data.file, leads = data.leads));
			else postMessage(await take(data.channel));
		};
	}) + ")()"], {type: "text/javascript"})));
	const answers = [], outstanding = [];
	let values = [];
	window.posted = 0; // bytes, by all pages
	worker.onmessage = ({data}) => {
		if (data.have === undefined) { answers.shift()(data); return; }
		while (outstanding[0]?.end <= data.have) outstanding.shift().done();
	};
	window.ask = (what, transfer = []) => new Promise((answer) => {
		answers.push(answer);
		worker.postMessage(what, transfer);
	});
	window.put = (value) => new Promise((done) => {
		window.posted += value.length;
		outstanding.push({end: window.posted, done});
		if (values.push(value) === 1) queueMicrotask(() => { worker.postMessage(values); values = []; });
	});
	window.connect = (name, offers) => {
		const signals = new BroadcastChannel(name), pc = new RTCPeerConnection();
		const send = (m) => signals.postMessage(JSON.stringify({offers, ...m}));
		const channel = pc.createDataChannel("limit", {negotiated: true, id: 0});
		const opened = ask({channel}, [channel]);
		pc.onicecandidate = ({candidate}) => candidate && send({candidate});
		signals.onmessage = async ({data}) => {
			const m = JSON.parse(data);
			if (m.offers === offers) return;
			if (m.candidate) { await pc.addIceCandidate(m.candidate); return; }
			await pc.setRemoteDescription(m.description);
			if (!offers) { await pc.setLocalDescription(); send({description: pc.localDescription}); }
		};
		window.keep = [...(window.keep ?? []), pc, signals];
		if (offers) pc.setLocalDescription().then(() => send({description: pc.localDescription}));
		return opened;
	};
	return true;
})()`
