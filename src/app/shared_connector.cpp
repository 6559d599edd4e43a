#include "app/shared_connector.hpp"

#include <dlfcn.h>

namespace drom {

SharedConnector::SharedConnector(const std::string& name) {
  std::error_code error;
  const std::filesystem::path program = std::filesystem::read_symlink("/proc/self/exe", error);
  if (!error)
    file_ = program.parent_path().parent_path() / "lib/drom" / ("libdrom-" + name + ".so");
}

bool SharedConnector::installed() const {
  std::error_code missing;
  return std::filesystem::exists(file_, missing);
}

bool SharedConnector::load(const char* name) {
  const auto has_it = [&] { return content_.component(name) || content_.bean_type(name); };
  if (has_it()) return true;
  void* const handle = dlopen(file_.c_str(), RTLD_NOW);
  void* const entry = handle ? dlsym(handle, "drom_connector") : nullptr;
  const char* const reason = dlerror();
  std::string what = reason ? reason : "";
  if (entry) {
    using Entry = const char* (*)(Registry*, const char*);
    what = file_.string() + " is of the version " +
           reinterpret_cast<Entry>(entry)(&content_, DROM_VERSION);
  }
  failure_ =
      Error(ErrorKind::config, std::string(name) + " cannot be loaded: " + what,
            "install the connector of this build of drom " DROM_VERSION ", with its library");
  return has_it();
}

ConfigSpec SharedConnector::failed_spec(const char* name) const {
  ConfigSpec spec;
  spec.name = spec.title = name;
  spec.doc = failure_.message();
  spec.options = {{.name = "name", .path = true}};
  spec.free_parameters = true;
  return spec;
}

ConfigSpec SharedConnector::endpoint_spec(const char* scheme) {
  return load(scheme) ? content_.component(scheme)->spec() : failed_spec(scheme);
}

ConfigSpec SharedConnector::bean_spec(const char* type) {
  return load(type) ? content_.bean_type(type)->spec() : failed_spec(type);
}

// The making functions do not load: `config` must come from the connector's own spec.
Result<std::unique_ptr<Endpoint>> SharedConnector::make_endpoint(const char* scheme,
                                                                 const Config& config,
                                                                 BuildContext& context) {
  const ComponentInfo* const info = content_.component(scheme);
  return info ? info->make(config, context) : failure_;
}

Result<void> SharedConnector::make_bean(const char* type, const std::string& name,
                                        const Config& config, BuildContext& context) {
  const BeanInfo* const info = content_.bean_type(type);
  return info ? info->make(name, config, context) : failure_;
}

}  // namespace drom
