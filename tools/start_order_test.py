"""Builds a small program as cmake/DromStartOrder.cmake builds drom. Its start is ordered, or a line says why not."""

import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
LLD = "-DCMAKE_EXE_LINKER_FLAGS=-fuse-ld=lld"
PROJECT = f"""cmake_minimum_required(VERSION 4.4)
project(ordered CXX)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_CXX_STANDARD 20)
add_compile_options(-ffunction-sections)
include("{ROOT}/cmake/DromStartOrder.cmake")
add_executable(program main.cpp)
drom_order_start(program ${{PROJECT_BINARY_DIR}}/program)
"""
PROGRAM = r"""#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>
extern "C" {
[[gnu::noinline]] void unused() { puts("unused"); }
[[gnu::noinline]] void* in_thread(void*) { fputs("[route] tick\n", stderr); return nullptr; }
}
int main(int count, char**) {
  if (count == 1) return unused(), 0;
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  pthread_t thread;
  pthread_create(&thread, nullptr, in_thread, nullptr);
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  pause();
}
"""


@unittest.skipUnless(shutil.which("ld.lld-22"), "needs lld")
class StartOrder(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory(suffix=" with space")))
        self.program = self.root / "build/program"
        (self.root / "CMakeLists.txt").write_text(PROJECT)

    def build(self, source: str, *options: str) -> str:
        (self.root / "main.cpp").write_text(source)
        configure = ["cmake", "-S.", "-Bbuild", "-GNinja", "-DCMAKE_CXX_COMPILER=clang++-22", "-DCMAKE_BUILD_TYPE=Release", *options]
        commands = configure, ["ninja", "-Cbuild"], [str(self.program)]
        return "".join(subprocess.check_output(command, cwd=self.root, text=True) for command in commands)

    def test_each_link_orders_the_start_or_says_why_not(self) -> None:
        self.assertNotIn("more memory", self.build(PROGRAM, LLD))
        names = subprocess.check_output(["nm", "--numeric-sort", "--just-symbols", self.program], text=True).split()
        self.assertEqual([name for name in names if name in ("unused", "in_thread", "main")], ["in_thread", "main", "unused"])

        output = self.build(PROGRAM.replace("sigset_t all,", 'return puts("no start");\nsigset_t all,'))
        self.assertIn("warning: its start could not be traced (no start)", output)
        self.assertEqual(list(self.program.parent.glob("program*")), [self.program])

    def test_another_linker_links_plainly(self) -> None:
        self.assertIn("because the linker is not lld", self.build(PROGRAM))

    def test_a_cross_build_without_an_emulator_links_plainly(self) -> None:
        output = self.build(PROGRAM, LLD, "-DCMAKE_SYSTEM_NAME=Linux", "-DCMAKE_SYSTEM_PROCESSOR=aarch64")
        self.assertIn("because this cross build cannot run it", output)


if __name__ == "__main__":
    unittest.main()
