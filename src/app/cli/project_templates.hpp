// The projects that `drom init` writes. They are folders of examples/, which the build embeds
// (cmake/DromTemplates.cmake).
#pragma once

#include <span>
#include <string_view>

namespace drom {

struct TemplateFile {
  std::string_view name;  // relative
  std::string_view text;
};

struct ProjectTemplate {
  std::string_view name;
  std::string_view about;
  std::span<const TemplateFile> files;
};

std::span<const ProjectTemplate> project_templates();

}  // namespace drom
