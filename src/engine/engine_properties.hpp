// The properties of one engine: those it was given, then those that its documents set, and the
// placeholder functions. Remembers the secrets it has read, in order to mask them. set() is for
// load time; so is begin_settings(); all else works on any thread.
#pragma once

#include <atomic>
#include <mutex>
#include <set>
#include <shared_mutex>

#include "config/known_secrets.hpp"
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
  void note_secret_option(const std::string& value) const override;

  bool has_secrets() const { return has_secrets_; }
  bool has_vault_secrets() const { return has_vault_secrets_; }
  bool has_vault() const { return vaults_.has_provider_of_secrets(); }
  // For errors and the log. Masks the secrets of vaults, the values of secret options and of
  // properties with names like `token`, and the tokens in the paths of URLs from properties.
  std::string masked(std::string text) const;
  // For labels. It masks less, so that they stay stable: the secrets of vaults,
  // and inside a URI those of properties.
  std::string masked_label(std::string text) const;
  // A log that masks the secrets. It refers to this object.
  std::shared_ptr<Log> masking(std::shared_ptr<Log> log) const;
  // Masks the problems that were added to `diagnostics` since it was equal to `earlier`.
  void mask_since(Diagnostics earlier, Diagnostics& diagnostics) const;

 private:
  class Anew;
  std::string masked_vault_secrets(std::string text) const;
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
  mutable std::shared_mutex notes_mutex_;         // guards the next two lines
  mutable std::set<std::string> read_;
  mutable KnownSecrets named_secrets_, guessed_secrets_;
  mutable std::mutex mutex_;  // guards vaults_, secrets_ and origins_
  mutable Vaults vaults_;
  mutable KnownSecrets secrets_;
  mutable std::map<std::string, UriOrigins> origins_;
  mutable std::atomic<bool> has_secrets_ = false, has_vault_secrets_ = false;
};

}  // namespace drom
