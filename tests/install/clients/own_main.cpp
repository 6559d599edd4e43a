// Runs own_calls.cpp, which is a part of this program or of a shared library.
extern "C" void call_clients();

int main() { call_clients(); }
