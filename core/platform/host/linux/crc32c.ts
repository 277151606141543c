// CRC-32C with the CPU's own instruction, which JavaScript cannot reach. The
// instruction takes three cycles for eight bytes and a new one can start every cycle,
// so three 512-byte parts are processed in parallel. The checksum of a part is shifted
// past the n bytes that follow it by multiplying with x^(8n - 33) modulo the
// polynomial: the two constants below.
//
// The function is machine code in a page that is made executable after it is written.
// It is unavailable if the CPU, the system or its policy does not allow that. Deno
// calls a bare address through a slow path and a library function through a fast one,
// so it is invoked as the comparator of a one-element `bsearch`.
//
// No library may ship next to the executable. The instruction saves a fifth of the CPU
// time for batches of 128 KiB; `scripts/generate/crc32c_code.ts` reassembles the bytes.
//
// Source: Intel 64 manual, "CRC32", "PCLMULQDQ"; System V ABI for AMD64, section 3.2.3:
// rdi points to seed, length and start, rsi to the bytes; the result takes the seed's place.

import { assert } from "../../base/assert.ts";
import type { Crc32cOfMany } from "../../base/crc32c.ts";
import { usesFastPath } from "./fast_paths.ts";

// scripts/generate/crc32c_code.ts assembles these bytes from the comments beside them.
// deno-fmt-ignore
const CODE = Uint8Array.of(
  0x49, 0x89, 0xf9,                                           //    mov r9, rdi
  0x8b, 0x47, 0x08,                                           //    mov eax, [rdi+8]
  0x48, 0x01, 0xc6,                                           //    add rsi, rax
  0x8b, 0x57, 0x04,                                           //    mov edx, [rdi+4]
  0x8b, 0x07,                                                 //    mov eax, [rdi]
  0xf7, 0xd0,                                                 //    not eax
  0x81, 0xfa, 0x00, 0x06, 0x00, 0x00,                         // 1: cmp edx, 1536
  0x72, 0x75,                                                 //    jb 3f
  0x31, 0xff,                                                 //    xor edi, edi
  0x45, 0x31, 0xc0,                                           //    xor r8d, r8d
  0xb9, 0x40, 0x00, 0x00, 0x00,                               //    mov ecx, 64
  0xf2, 0x48, 0x0f, 0x38, 0xf1, 0x06,                         // 2: crc32 rax, qword ptr [rsi]
  0xf2, 0x48, 0x0f, 0x38, 0xf1, 0xbe, 0x00, 0x02, 0x00, 0x00, //    crc32 rdi, qword ptr [rsi+512]
  0xf2, 0x4c, 0x0f, 0x38, 0xf1, 0x86, 0x00, 0x04, 0x00, 0x00, //    crc32 r8, qword ptr [rsi+1024]
  0x48, 0x83, 0xc6, 0x08,                                     //    add rsi, 8
  0xff, 0xc9,                                                 //    dec ecx
  0x75, 0xde,                                                 //    jnz 2b
  0xb9, 0xfa, 0x76, 0x00, 0x17,                               //    mov ecx, 0x170076fa
  0x66, 0x0f, 0x6e, 0xd1,                                     //    movd xmm2, ecx
  0x66, 0x0f, 0x6e, 0xc0,                                     //    movd xmm0, eax
  0x66, 0x0f, 0x3a, 0x44, 0xc2, 0x00,                         //    pclmulqdq xmm0, xmm2, 0
  0xb9, 0x0c, 0x3b, 0x7e, 0xdd,                               //    mov ecx, 0xdd7e3b0c
  0x66, 0x0f, 0x6e, 0xd1,                                     //    movd xmm2, ecx
  0x66, 0x0f, 0x6e, 0xcf,                                     //    movd xmm1, edi
  0x66, 0x0f, 0x3a, 0x44, 0xca, 0x00,                         //    pclmulqdq xmm1, xmm2, 0
  0x66, 0x0f, 0xef, 0xc1,                                     //    pxor xmm0, xmm1
  0x66, 0x48, 0x0f, 0x7e, 0xc1,                               //    movq rcx, xmm0
  0x31, 0xc0,                                                 //    xor eax, eax
  0xf2, 0x48, 0x0f, 0x38, 0xf1, 0xc1,                         //    crc32 rax, rcx
  0x44, 0x31, 0xc0,                                           //    xor eax, r8d
  0x48, 0x81, 0xc6, 0x00, 0x04, 0x00, 0x00,                   //    add rsi, 1024
  0x81, 0xea, 0x00, 0x06, 0x00, 0x00,                         //    sub edx, 1536
  0xeb, 0x83,                                                 //    jmp 1b
  0x89, 0xd1,                                                 // 3: mov ecx, edx
  0xc1, 0xe9, 0x03,                                           //    shr ecx, 3
  0x74, 0x0e,                                                 //    jz 5f
  0xf2, 0x48, 0x0f, 0x38, 0xf1, 0x06,                         // 4: crc32 rax, qword ptr [rsi]
  0x48, 0x83, 0xc6, 0x08,                                     //    add rsi, 8
  0xff, 0xc9,                                                 //    dec ecx
  0x75, 0xf2,                                                 //    jnz 4b
  0x83, 0xe2, 0x07,                                           // 5: and edx, 7
  0x74, 0x0c,                                                 //    jz 7f
  0xf2, 0x0f, 0x38, 0xf0, 0x06,                               // 6: crc32 eax, byte ptr [rsi]
  0x48, 0xff, 0xc6,                                           //    inc rsi
  0xff, 0xca,                                                 //    dec edx
  0x75, 0xf4,                                                 //    jnz 6b
  0xf7, 0xd0,                                                 // 7: not eax
  0x41, 0x89, 0x01,                                           //    mov [r9], eax
  0x31, 0xc0,                                                 //    xor eax, eax
  0xc3,                                                       //    ret
);

const MEMORY = {
  mmap: {
    parameters: ["pointer", "usize", "i32", "i32", "i32", "i64"],
    result: "pointer",
  },
  mprotect: { parameters: ["pointer", "usize", "i32"], result: "i32" },
  memcpy: { parameters: ["pointer", "buffer", "usize"], result: "pointer" },
  bsearch: {
    parameters: ["buffer", "buffer", "usize", "usize", "pointer"],
    result: "void",
  },
} as const;

const PAGE_BYTES = 4096n;
const READ_WRITE = 1 | 2;
const READ_EXECUTE = 1 | 4;
/** MAP_PRIVATE and MAP_ANONYMOUS. */
const OWN_MEMORY = 0x22;

/**
 * @returns `null` if this machine has no such instruction, or does not allow using it
 *   this way.
 */
export function processorCrc32c(): Crc32cOfMany | null {
  if (!usesFastPath("crcInstruction") || Deno.build.arch !== "x86_64") {
    return null;
  }
  try {
    const flags = Deno.readTextFileSync("/proc/cpuinfo");
    const hasBoth = /^flags\b(?=.*\bsse4_2\b).*\bpclmulqdq\b/m.test(flags);
    return hasBoth ? load() : null;
  } catch {
    return null; // No such file, or no permission to call foreign functions.
  }
}

function load(): Crc32cOfMany | null {
  const { symbols } = Deno.dlopen("libc.so.6", MEMORY);
  const page = symbols.mmap(null, PAGE_BYTES, READ_WRITE, OWN_MEMORY, -1, 0n);
  // MAP_FAILED is the highest address of all.
  if (page === null || Deno.UnsafePointer.value(page) === 2n ** 64n - 1n) {
    return null;
  }
  symbols.memcpy(page, CODE, BigInt(CODE.length));
  if (symbols.mprotect(page, PAGE_BYTES, READ_EXECUTE) !== 0) return null;
  const call = new Uint32Array(new ArrayBuffer(12));
  return (bytes, seed, start, end) => {
    // Machine code checks no bounds.
    assert(
      0 <= start && start <= end && end <= bytes.length,
      "The range of a checksum is outside its bytes",
    );
    call[0] = seed;
    call[1] = end - start;
    call[2] = start;
    symbols.bsearch(call, bytes as Uint8Array<ArrayBuffer>, 1n, 1n, page);
    return call[0];
  };
}
