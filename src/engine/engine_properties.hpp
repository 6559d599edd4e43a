// The properties of one engine: those it was given, then those that its documents set, and the
// placeholder functions. Remembers the secrets it has read, in order to mask them. set() is for
// load time; so is begin_settings(); all else works on any thread.
#pragma once

#include <atomic>
#include <mutex>
#include <set>

#include "config/renewal.hpp"
#include "drom/spi/registry.hpp"
#include "engine/vaults.hpp"

namespace drom {

class EngineProperties final : public PropertySource, public Renewable {
 public:
  // `given` can be null. `registry` is not used before the first call().
  EngineProperties(std::shared_ptr<const PropertySource> given, const Registry* registry);

  void set(const std::string& name, std::string value) { own_[name] = std::move(value); }
  // Makes the properties of the bean available to {{bean:name.property}}.
  void describe(const BeanSpec& bean);
  std::set<std::string> names() const;  // of the environment, only Camel's settings
  Location where(std::string_view name) const;

  // From here on, Camel's settings are found in each of their spellings, and reads are recorded.
  void begin_settings();
  const std::vector<std::string>& settings() const { return settings_; }
  bool was_read(std::string_view setting) const;
  // The owner of the settings below `prefix` is in use.
  void note_read(std::string_view prefix) const;

  std::optional<std::string> property(std::string_view key) const override;
  std::optional<std::string> environment(std::string_view name) const override;
  std::optional<Result<std::string>> call(std::string_view function,
                                          std::string_view argument) const override;

  Result<Renewed> resolve_anew(std::span<const std::string> written) const override;
  void note_origins(const std::string& uri, UriOrigins origins) const override;
  UriOrigins origins_of(const std::string& uri) const override;

  bool has_secrets() const { return has_secrets_; }
  std::string masked(std::string text) const;
  // Also masks the values of properties with names like `token` inside a URI.
  std::string masked_label(std::string text) const;
  // A log that masks the secrets. It refers to this object. Without a provider it is `log` itself, which programs expect back from Engine::log().
  std::shared_ptr<Log> masking(std::shared_ptr<Log> log) const;
  // Masks the problems that were added to `diagnostics` since it was equal to `earlier`.
  void mask_since(Diagnostics earlier, Diagnostics& diagnostics) const;

 private:
  class Anew;
  void note_secret(std::string_view function, const std::string& value) const;  // under mutex_
  Result<std::string> bean_value(const std::string& reference) const;
  std::optional<std::string> find(std::string_view key) const;
  void note_if_secret(std::string_view name, const std::optional<std::string>& value) const;
  Result<std::string> service(std::string_view function, const std::string& name) const;

  std::shared_ptr<const PropertySource> given_;
  const Registry* registry_;
  std::map<std::string, std::string, std::less<>> own_, bean_values_;
  std::vector<std::string> settings_;
  std::map<std::string, std::string> spellings_;  // folded name -> written name
  mutable std::mutex notes_mutex_;                // guards read_ and named_secrets_
  mutable std::set<std::string> read_, named_secrets_;
  mutable std::mutex mutex_;  // guards vaults_, secrets_ and origins_
  mutable Vaults vaults_;
  mutable std::set<std::string> secrets_;
  mutable std::map<std::string, UriOrigins> origins_;
  mutable std::atomic<bool> has_secrets_ = false;
};

}  // namespace drom
