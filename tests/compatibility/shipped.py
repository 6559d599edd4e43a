"""What a release has shipped, as folders that a user would have: its examples, recipes, templates and text tests."""
import re
import shutil
import subprocess

from releases import released_files

NAMED_BLOCK = re.compile(r"^```\w+\n(# ([\w.-]+\.\w+)\n.*?)^```", re.MULTILINE | re.DOTALL)
HAS_ROUTES = re.compile(r"^(?:routes|inline):", re.MULTILINE)  # else it tests a C++ program


def write_recipes(root):
    """The files of a recipe are the named blocks of its page, and further tests in tests/docs."""
    for page in sorted(root.glob("docs/recipes/[a-z]*.md")):
        folder = root / "recipes" / page.stem
        folder.mkdir(parents=True)
        for text, name in NAMED_BLOCK.findall(page.read_text()):
            (folder / name).write_text(text)
        if (more := root / "tests/docs" / page.stem).exists():
            shutil.copytree(more, folder, dirs_exist_ok=True)


def write_templates(root, program):
    """The release's own `drom init` writes them, and the relay once for each target."""
    usage = subprocess.check_output([program, "init", "--help"], text=True)
    projects = {name: [name] for name in re.findall(r"^  (\S+)", usage.split("Templates:\n")[1].split("\n\n")[0], re.MULTILINE)}
    for targets in re.findall(r"^  --target +(\w+, .*)", usage, re.MULTILINE):
        projects |= {f"relay-{target}": ["relay", "--database", "sqlite", "--target", target] for target in targets.split(", ")}
    for name, (template, *options) in projects.items():
        subprocess.run([program, "init", template, root / "templates" / name, *options], capture_output=True, check=True)


def write_all(program, root):
    """Returns the test files, relative to `root`."""
    released_files(root, "examples", "docs", "tests/docs", "tests/routes", ":(glob)src/**/test/**")
    write_recipes(root)
    write_templates(root, program)
    return [path.relative_to(root) for folder in ("examples", "recipes", "templates", "tests/routes", "src")
            for path in sorted((root / folder).rglob("*_test.yaml")) if HAS_ROUTES.search(path.read_text())]


def is_slow(file):
    """These take seconds with a program that is not optimised."""
    return re.search(r"^src/(durable|connectors/saga|outbox)/|shared_throttle|awaited_scripts|flow_test|merge_test", str(file))
