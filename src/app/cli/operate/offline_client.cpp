// The admin API inside the command, over a database or the databases of route files.
#include <cstdio>
#include <cstdlib>

#include "app/cli/offline_engine.hpp"
#include "app/cli/operate/client.hpp"
#include "app/cli/operate/words.hpp"
#include "rt/task_group.hpp"

namespace drom::cli::operate {
namespace {

class OfflineClient final : public Client {
 public:
  explicit OfflineClient(std::unique_ptr<OfflineEngine> offline)
      : offline_(std::move(offline)), api_(admin::Api::make(offline_->engine(), false)) {}
  ~OfflineClient() override { offline_->engine().run_now(api_->stop()); }
  Engine& engine() override { return offline_->engine(); }
  Result<void> add_other_schemas(bool each_tenant) {
    Result<void> out;
    title = "the database";
    engine().run_now(within_patience(offline_->add_other_schemas(out, each_tenant)));
    return out;
  }

 private:
  async<> handle(admin::ApiRequest request, admin::ApiReply& out) {
    request.caller = "command line";
    out = co_await api_->handle(std::move(request));
  }

  async<> within_patience(async<> work) {
    TaskGroup tasks(engine().io(), engine().clock(), engine().log());
    tasks.spawn("drom", std::move(work));
    const bool done = co_await tasks.wait(patience);
    if (done) co_return;
    fail(Error(ErrorKind::timeout, title + " has not answered for " + to_string(patience),
               "a table may be locked; `drom outbox status` names the holder"));
    std::_Exit(kFailed);  // a statement on a worker thread cannot be cancelled
  }

  Result<admin::ApiReply> send(const admin::ApiRequest& request) override {
    admin::ApiReply reply;
    engine().run_now(within_patience(handle(request, reply)));
    return reply;
  }

  std::unique_ptr<OfflineEngine> offline_;
  std::shared_ptr<admin::Api> api_;
};

}  // namespace

std::unique_ptr<Client> offline_client(const Where& where, int& exit_code) {
  std::unique_ptr<OfflineEngine> offline =
      OfflineEngine::open(where.url, where.routes, exit_code, where.stores);
  if (!offline) return nullptr;
  if (where.adds_tenants && !where.url.empty()) offline->add_tenants();
  auto client = std::make_unique<OfflineClient>(std::move(offline));
  if (!where.all_schemas || where.url.empty()) return client;
  const Result<void> added = client->add_other_schemas(where.each_tenant);
  if (added) return client;
  exit_code = fail(added.error());
  return nullptr;
}

}  // namespace drom::cli::operate
