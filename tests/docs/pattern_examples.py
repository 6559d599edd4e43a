"""pattern_examples.py SOURCE: writes a GoogleTest case for each C++ example in docs/patterns. Its routes must load."""
import sys
from pathlib import Path

from pages import ROOT, blocks

CASE = """
TEST(PatternExamples, {name}) {{
  App app;
  Routes& routes = app.routes();
{code}
  EXPECT_TRUE(app.build()) << app.engine().diagnostics().render();
}}
"""
cases = [CASE.format(name=f"{page.stem.title().replace('-', '')}{number}", code=code)
         for page in sorted((ROOT / "docs/patterns").glob("*.md")) for number, code in enumerate(blocks(page, "cpp"), 1)]
assert cases
Path(sys.argv[1]).write_text("#include <gtest/gtest.h>\n#include <drom/drom.hpp>\nusing namespace drom;\n" + "".join(cases))
