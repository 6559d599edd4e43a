// Files that change while the route has them, and names that are taken.
#include "connectors/file/file_fixture.hpp"
#include "connectors/file/local.hpp"
#include "drom/rt/body_stream.hpp"
#include "files/own_file.hpp"
#include "files/streamed_file.hpp"
#include "model/attachment.hpp"

namespace drom::testing {
namespace {

class FileDeliveries : public FileConsumer {
 protected:
  using Texts = std::vector<std::string>;

  void replace(const std::string& name, std::string_view text) {
    put(".next", text);
    fs::rename(folder / ".next", folder / name);
  }
  void append(const std::string& name, std::string_view text) {
    std::ofstream(folder / name, std::ios::app) << text;
  }
  // Of all files, sorted.
  Texts contents() const {
    Texts out;
    for (const std::string& name : all()) out.push_back(content(name));
    std::sort(out.begin(), out.end());
    return out;
  }
  // Reads until a scan finds nothing.
  Texts drain() {
    Texts out;
    while (out.size() < 9) {
      Batch batch = poll();
      if (batch.empty()) break;
      for (const Exchange& exchange : batch) out.push_back(exchange.message.body.to_text());
      settle(std::move(batch), Outcome::done);
    }
    return out;
  }
  void restart(Options options) {
    consumer.reset();
    for (const std::string& name : all()) fs::remove(folder / name);
    options.emplace_back("retryDelay", "0");
    open(std::move(options));
  }
};

TEST_F(FileDeliveries, ThatReplaceAFileInFlightAreRead) {
  for (const Options& options : std::vector<Options>{{},
                                                     {{"delete", "true"}},
                                                     {{"noop", "true"}},
                                                     {{"preMove", "work"}},
                                                     {{"moveFailed", "bad"}},
                                                     {{"readLock", "none"}},
                                                     {{"readLock", "rename"}}}) {
    restart(options);
    put("a.csv", "old");
    const fs::file_time_type time = fs::last_write_time(folder / "a.csv");
    Batch batch = poll();
    replace("a.csv", "new");
    fs::last_write_time(folder / "a.csv", time);
    const bool fails = !options.empty() && options[0].first == "moveFailed";
    settle(std::move(batch), fails ? Outcome::failed : Outcome::done);
    EXPECT_EQ(drain(), Texts{"new"}) << (options.empty() ? "" : options[0].first);
  }
}

TEST_F(FileDeliveries, ThatGrowInFlightAreReadAgain) {
  for (const std::string folder_in_flight : {"", "work"}) {
    Options options{{"delete", "true"}};
    if (!folder_in_flight.empty()) options.emplace_back("preMove", folder_in_flight);
    restart(options);
    put("a.csv", "1\n");
    Batch batch = poll();
    append(folder_in_flight.empty() ? "a.csv" : "work/a.csv", "2\n");
    settle(std::move(batch), Outcome::done);
    EXPECT_EQ(drain(), Texts{"1\n2\n"});
    EXPECT_EQ(all(), Texts{});
  }
  EXPECT_TRUE(harness.captured.contains("'a.csv' has changed since it was read"));
}

TEST_F(FileDeliveries, AreNotReadAgainForANewModeOrAWriteOfTheirOwnRoute) {
  put("a", "1");
  put("b", "1");
  open();
  Batch batch = poll();
  ASSERT_EQ(batch.size(), 2u);
  fs::permissions(folder / "a", fs::perms::owner_all);
  replace("b", "result");
  batch[1].message.headers.set("CamelFileNameProduced", (folder / "b").string());
  settle(std::move(batch), Outcome::done);
  EXPECT_EQ(all(), (Texts{".camel/a", ".camel/b"}));
}

TEST_F(FileDeliveries, AreReadAgainOnlyForContentThatTheirRouteHasNeitherReadNorWritten) {
  for (const char* const name : {"same", "own", "late"}) put(name, "1");
  open();
  Batch batch = poll();
  for (const Exchange& exchange : batch) {
    const std::string name(exchange.message.headers.text("CamelFileName"));
    replace(name, name == "same" ? "1" : "result");
    if (name == "same") continue;
    const auto directory = *file::Directory::open(folder.string(), {});
    attached<file::OwnFile>(exchange)->rewritten = *file::look(*directory->existing(name));
  }
  replace("late", "of another writer");
  settle(std::move(batch), Outcome::done);
  EXPECT_EQ(all(), (Texts{".camel/own", ".camel/same", "late"}));
}

TEST_F(FileDeliveries, ThatGrowWhileTheyWaitMustStandStillAgain) {
  put("a", "1");
  put("b", "1");
  open({{"readLock", "changed"}, {"readLockCheckInterval", "1s"}, {"delay", "1s"}});
  EXPECT_TRUE(poll().empty());
  settle(poll(1), Outcome::done);
  append("b", "2");
  EXPECT_TRUE(poll().empty());
  EXPECT_TRUE(poll().empty());
  EXPECT_EQ(drain(), Texts{"12"});
}

TEST_F(FileDeliveries, ThatTheReadLockHoldsBackAreNamedOnce) {
  put("empty", "");
  put("growing", "1");
  open({{"readLock", "changed"}, {"delay", "6s"}});
  const auto scan = [&] {
    append("growing", "1");
    EXPECT_TRUE(poll().empty());
    return harness.captured.contains("leaves 'empty' unread, because it is empty");
  };
  EXPECT_FALSE(scan());
  EXPECT_FALSE(scan());
  EXPECT_TRUE(scan());
  scan();
  EXPECT_EQ(harness.captured.lines.size(), 1u);
  EXPECT_FALSE(harness.captured.contains("more"));
}

TEST_F(FileDeliveries, AreNotDeletedUnderALocalWriter) {
  std::ofstream writer(folder / "a");
  writer << "1" << std::flush;
  open({{"delete", "true"}});
  EXPECT_TRUE(poll().empty());
  writer << "2";
  writer.close();
  EXPECT_EQ(drain(), Texts{"12"});

  writer.open(folder / "b");
  writer << "kept open" << std::flush;
  harness.advance(std::chrono::years(100));
  EXPECT_EQ(drain(), Texts{"kept open"});
  EXPECT_TRUE(harness.captured.contains("'b' is still open for writing"));
  writer << ", and more" << std::flush;
  harness.advance(std::chrono::seconds(1));
  EXPECT_EQ(drain(), Texts{});
  EXPECT_TRUE(harness.captured.contains("9 bytes of it; it was deleted, so its rest is lost"));
}

TEST_F(FileDeliveries, AwaitTheirDeletionAndAreKeptForALocalWriter) {
  std::ofstream whole(folder / "a"), half(folder / "b");
  whole << "1" << std::flush;
  half << "1" << std::flush;
  harness.advance(std::chrono::years(100));
  open({{"delete", "true"}, {"deleteDelay", "1m"}});
  EXPECT_EQ(drain(), (Texts{"1", "1"}));
  half << "2" << std::flush;
  harness.advance(std::chrono::minutes(1));
  EXPECT_EQ(drain(), Texts{});
  EXPECT_EQ(all(), Texts{".camel/b"});
  EXPECT_EQ(content(".camel/b"), "12");
}

TEST_F(FileDeliveries, KeepTheirOwnDoneFile) {
  put("a", "old");
  put("a.done");
  if (over_sftp())  // it has times in seconds
    fs::last_write_time(folder / "a.done", fs::last_write_time(folder) - std::chrono::seconds(2));
  open({{"doneFileName", "${file:name}.done"}, {"preMove", "work"}});
  Batch batch = poll();
  replace("a", "newer");
  replace("a.done", "");
  settle(std::move(batch), Outcome::done);
  EXPECT_EQ(drain(), Texts{"newer"});
  EXPECT_EQ(all(), Texts{".camel/a"});
}

TEST_F(FileDeliveries, EndTheirStreamWhenTheyChange) {
  put("a", "1\n");
  const auto files = file::local_files(std::make_shared<Lane>(harness.io(), "test"));
  const auto directory = *harness.run(files->open(folder.string(), {}));
  const auto stream = file::stream_file(*directory->open("a"), files, {});
  EXPECT_EQ(*harness.run(stream->next()), "1\n");
  append("a", "2\n");
  const Result<std::string> end = harness.run(stream->next());
  ASSERT_FALSE(end.ok());
  EXPECT_EQ(end.error().kind, ErrorKind::transient);
}

TEST_F(FileDeliveries, ThatFailAreAllKept) {
  open({{"moveFailed", "bad"}, {"retryDelay", "0"}});
  for (const char* text : {"1", "2", "3"}) {
    put("a.json", text);
    fs::last_write_time(folder / "a.json", std::chrono::file_clock::from_sys(WallTime()));
    settle(poll(), Outcome::failed);
  }
  EXPECT_EQ(all(),
            (Texts{"bad/a.19700101T000000Z-2.json", "bad/a.19700101T000000Z.json", "bad/a.json"}));
  EXPECT_EQ(content("bad/a.json"), "1");
}

TEST_F(FileDeliveries, ThatWereMovedAsideReturnBesideTheNextOne) {
  for (const bool killed : {false, true}) {
    restart({{"preMove", "work"}});
    put("a.csv", "old");
    Batch batch = poll();
    put("a.csv", "new");
    if (killed) {
      consumer.reset();
      open({{"preMove", "work"}});
    } else {
      settle(std::move(batch), Outcome::failed);
    }
    EXPECT_EQ(drain(), (Texts{"old", "new"}));
  }
}

TEST_F(FileDeliveries, CanHaveTheLongestName) {
  const std::string name = std::string(251, 'n') + ".csv";
  for (const char* lock : {"markerFile", "rename"}) {
    restart({{"readLock", lock}, {"moveFailed", "bad"}});
    for (const char* text : {"1", "2"}) {
      put(name, text);
      settle(poll(), Outcome::failed);
    }
    put(name, "3");
    EXPECT_EQ(drain(), Texts{"3"});
    EXPECT_EQ(contents(), (Texts{"1", "2", "3"}));
  }
}

TEST_F(FileDeliveries, AreFoundBehindALockedOne) {
  open({{"maxMessagesPerPoll", "1"}});
  put("a");
  put("a.camelLock", "");
  put("b");
  EXPECT_TRUE(poll().empty());
  EXPECT_EQ(names(poll()), Texts{"b"});
}

TEST_F(FileDeliveries, AreFoundBehindAnyNumberOfOthers) {
  // On a disk, making the files takes ten times as long.
  if (std::string name = "/dev/shm/drom-file-XXXXXX"; ::mkdtemp(name.data()))
    fs::remove(std::exchange(folder, name));
  for (int day = 0; day < 100; ++day) {
    const std::string sub = "day" + std::to_string(day) + "/";
    put(sub + "0", "");
    for (int i = 1; i < 1000; ++i)
      fs::create_hard_link(folder / (sub + "0"), folder / (sub + std::to_string(i)));
  }
  put("today/a", "new");
  open({{"recursive", "true"}, {"sortBy", "reverse:file:length"}, {"maxMessagesPerPoll", "1"}});
  EXPECT_EQ(names(poll()), Texts{"today/a"});
}

}  // namespace
}  // namespace drom::testing
