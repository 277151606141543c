;; Finds every position of a byte, 64 bytes at a time.
;; scripts/generate/web_assembly.ts assembles this file into byte_positions_code.ts.
(module
  ;; One page of input, and four for its positions.
  (memory (export "memory") 5 5)

  ;; Searches [0, $end), where $end is a multiple of 64 and not 0. Writes the positions as i32
  ;; from the second page on, and returns their number.
  (func (export "find") (param $byte i32) (param $end i32) (result i32)
    (local $at i32) (local $to i32) (local $hits i64) (local $wanted v128)
    (local.set $wanted (i8x16.splat (local.get $byte)))
    (loop $block
      ;; One bit for each byte of the block.
      (i64.extend_i32_u (i8x16.bitmask (i8x16.eq (v128.load offset=0 (local.get $at)) (local.get $wanted))))
      (i64.or (i64.shl (i64.extend_i32_u (i8x16.bitmask (i8x16.eq (v128.load offset=16 (local.get $at)) (local.get $wanted)))) (i64.const 16)))
      (i64.or (i64.shl (i64.extend_i32_u (i8x16.bitmask (i8x16.eq (v128.load offset=32 (local.get $at)) (local.get $wanted)))) (i64.const 32)))
      (i64.or (i64.shl (i64.extend_i32_u (i8x16.bitmask (i8x16.eq (v128.load offset=48 (local.get $at)) (local.get $wanted)))) (i64.const 48)))
      (local.set $hits)
      (if (i64.ne (local.get $hits) (i64.const 0))
        (then
          (loop $hit
            (i32.store offset=65536 (local.get $to) (i32.add (local.get $at) (i32.wrap_i64 (i64.ctz (local.get $hits)))))
            (local.set $to (i32.add (local.get $to) (i32.const 4)))
            (local.set $hits (i64.and (local.get $hits) (i64.sub (local.get $hits) (i64.const 1))))
            (br_if $hit (i64.ne (local.get $hits) (i64.const 0))))))
      (br_if $block (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 64))) (local.get $end))))
    (i32.shr_u (local.get $to) (i32.const 2))))
