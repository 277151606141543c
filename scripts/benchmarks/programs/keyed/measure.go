// Measures one rate.
package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"
)

// The counters of the clients and the brokers at one moment.
type sample struct {
	time                           time.Time
	received, batches, backlogRead int64
	cpuNs, diskBytes               int64
	threadCpuNs                    map[string]int64
}

func takeSample(l *load) sample {
	s := sample{time.Now(), l.received.Load(), l.batches.Load(), l.backlogRead.Load(), 0, writtenBytes(), map[string]int64{}}
	for _, pid := range numbers(*pids) {
		s.cpuNs += processCpuNs(pid)
	}
	for _, pid := range numbers(*pids) {
		paths, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", pid))
		for _, path := range paths {
			// A thread may have exited meanwhile.
			text, _ := os.ReadFile(path)
			var ns int64
			fmt.Sscan(string(text), &ns)
			s.threadCpuNs[path] = ns
		}
	}
	return s
}

// The seventh counter is the number of written sectors.
func writtenBytes() int64 {
	if *deviceStat == "" {
		return 0
	}
	text, err := os.ReadFile(*deviceStat)
	check(err)
	return 512 * int64(numbers(strings.Fields(string(text))[6])[0])
}

func processCpuNs(pid int) int64 {
	clock := ^pid<<3 | 2 // as clock_getcpuclockid(3)
	var cpu syscall.Timespec
	if _, _, errno := syscall.Syscall(syscall.SYS_CLOCK_GETTIME, uintptr(clock), uintptr(unsafe.Pointer(&cpu)), 0); errno != 0 {
		check(fmt.Errorf("the broker with process id %d has exited", pid))
	}
	return cpu.Nano()
}

// The sum of the brokers' events of these kinds, per second.
func eventRate(duration time.Duration, events ...string) (rate float64) {
	output, err := exec.Command(
		"perf", "stat", "-x", " ", "-e", strings.Join(events, ","), "-p", *pids, "--", "sleep", fmt.Sprint(duration.Seconds()),
	).CombinedOutput()
	if err != nil {
		check(fmt.Errorf("perf cannot count system calls (%v): %s", err, output))
	}
	for line := range strings.Lines(string(output)) {
		var count float64
		if _, err := fmt.Sscan(line, &count); err != nil {
			check(fmt.Errorf("perf cannot count system calls: %s", output))
		}
		rate += count / duration.Seconds()
	}
	return rate
}

// The fields of `KeyedResult`. A record counts when a consumer of the group has it.
func measure(l *load, rate int, settleTime, duration time.Duration) map[string]float64 {
	result := map[string]float64{}
	var isOver atomic.Bool
	go func() {
		defer isOver.Store(true)
		time.Sleep(settleTime)
		l.takeLatencies()
		before := takeSample(l)
		if *countsSyscalls {
			result["syscalls"] = eventRate(duration, "raw_syscalls:sys_enter") / float64(rate)
		} else {
			time.Sleep(duration)
		}
		latencies := l.takeLatencies()
		after := takeSample(l)
		seconds := after.time.Sub(before.time).Seconds()
		records := float64(after.received - before.received)
		result["rate"] = records / seconds
		if *backlogCount > 0 {
			result["backlogRate"] = float64(after.backlogRead-before.backlogRead) / seconds
		}
		if records == 0 || len(latencies) == 0 {
			return
		}
		slices.Sort(latencies)
		result["p50Ms"] = latencies[len(latencies)/2].Seconds() * 1e3
		result["p99Ms"] = latencies[len(latencies)*99/100].Seconds() * 1e3
		result["cpuUs"] = float64(after.cpuNs-before.cpuNs) / 1e3 / records
		if *deviceStat != "" {
			diskBytes := float64(after.diskBytes - before.diskBytes)
			result["diskMb"] = diskBytes / 1e6 / seconds
			result["diskFactor"] = diskBytes / (records * valueBytes * float64(*replicaCount))
		}
		var busiestNs int64
		for path, ns := range after.threadCpuNs {
			busiestNs = max(busiestNs, ns-before.threadCpuNs[path])
		}
		if batches := after.batches - before.batches; batches > 0 {
			result["threadUs"] = float64(busiestNs) / 1e3 / float64(batches)
		}
	}()
	l.produce(rate, func(int) bool { return !isOver.Load() })
	return result
}
