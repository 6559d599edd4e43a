// A harness with the file component and an empty folder that goes away with the test. With
// DROM_FILES_OVER_SFTP=USER the endpoints reach that folder through sftp:, so both pass one suite.
// The server is the one that DROM_SERVERS names.
#pragma once

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "generated/plugins.hpp"
#include "support/endpoints.hpp"

namespace drom::testing {

namespace fs = std::filesystem;

class FileFixture : public ::testing::Test {
 protected:
  FileFixture() {
    register_file_connector(harness.registry());
    std::string name = (fs::path(::testing::TempDir()) / "drom-file-XXXXXX").string();
    DROM_ASSERT(::mkdtemp(name.data()));
    folder = fs::canonical(name);
    if (!over_sftp()) return;
#ifdef DROM_SFTP
    register_sftp_connector(harness.registry());
#endif
    ::umask(0);  // the server runs as another user
    fs::permissions(folder, fs::perms::all);
  }
  ~FileFixture() override {
    std::error_code ignored;
    fs::permissions(folder, fs::perms::owner_all, ignored);
    fs::remove_all(folder, ignored);
  }

  std::unique_ptr<Endpoint> endpoint(Options more = {}, const std::string& sub = "") {
    more.emplace_back("directoryName", (folder / sub).string());
    const auto has = [&](std::string_view name) {
      return std::ranges::any_of(more, [&](const auto& one) { return one.first == name; });
    };
    // The files of these tests are complete when they appear. arriving_files_test.py has the wait.
    if (!has("readLock")) more.emplace_back("readLock", "markerFile");
    if (!over_sftp()) return make_endpoint(harness, "file", more);
    if (!has("move") && !has("noop") && !has("delete")) more.emplace_back("move", ".camel");
    if (!has("delay")) more.emplace_back("delay", "499");  // else each new file waits a second
    std::string server = std::string("DROM_TEST_") + std::getenv("DROM_SERVERS");
    for (char& c : server) c = static_cast<char>(std::toupper(c));
    const std::string keys = std::getenv((server + "_KEYS").c_str());
    const std::string user = std::getenv("DROM_FILES_OVER_SFTP");
    more.emplace_back("host", user + "@" + std::getenv(server.c_str()));
    more.emplace_back("privateKeyFile", keys + "/user");
    more.emplace_back("knownHostsFile", keys + "/known_hosts");
    return make_endpoint(harness, "sftp", more);
  }
  static bool over_sftp() { return std::getenv("DROM_FILES_OVER_SFTP") != nullptr; }
  void put(const std::string& name, std::string_view content = "x") const {
    fs::create_directories((folder / name).parent_path());
    std::ofstream(folder / name, std::ios::binary) << content;
  }
  // A server's source waits a second for a new file.
  void put_old(const std::string& name) const {
    put(name);
    fs::last_write_time(folder / name,
                        std::chrono::file_clock::from_sys(WallTime(std::chrono::hours(1))));
  }
  std::string content(const std::string& name) const {
    std::ifstream file(folder / name, std::ios::binary);
    return std::string(std::istreambuf_iterator<char>(file), {});
  }
  bool exists(const std::string& name) const { return fs::exists(folder / name); }
  // All files below the folder, sorted.
  std::vector<std::string> all() const {
    std::vector<std::string> out;
    for (const auto& entry : fs::recursive_directory_iterator(folder))
      if (!entry.is_directory()) out.push_back(fs::relative(entry.path(), folder).string());
    std::sort(out.begin(), out.end());
    return out;
  }

  Harness harness;
  fs::path folder;
};

class FileConsumer : public FileFixture {
 protected:
  void open(Options options = {}) {
    source = endpoint(std::move(options));
    consumer = source->make_consumer().value();
    Result<void> opened = harness.run(consumer->open());
    ASSERT_TRUE(opened.ok()) << opened.error().message();
  }
  // What the next look finds; empty when it finds nothing.
  Batch poll(size_t max = 100) {
    Result<Batch> polled = harness.run(consumer->poll(max));
    EXPECT_TRUE(polled.ok()) << (polled.ok() ? "" : polled.error().message());
    return polled.ok() ? std::move(*polled) : Batch();
  }
  void settle(Batch batch, Outcome outcome) {
    std::vector<Receipt> receipts;
    for (Exchange& exchange : batch) receipts.push_back(Receipt{std::move(exchange), outcome});
    ASSERT_TRUE(harness.run(consumer->settle(std::move(receipts))).ok());
  }
  static std::vector<std::string> names(const Batch& batch) {
    std::vector<std::string> out;
    for (const Exchange& exchange : batch)
      out.emplace_back(exchange.message.headers.text("CamelFileName"));
    return out;
  }

  std::unique_ptr<Endpoint> source;
  std::unique_ptr<Consumer> consumer;
};

}  // namespace drom::testing
