#include <gtest/gtest.h>

#include "sql/postgres/postgres_database.hpp"

namespace drom::sql {
namespace {

TEST(LibpqUrl, LeavesThoseOfLibpqAlone) {
  for (const char* const url :
       {"host=db password=a://b@c", "postgresql://", "postgresql://u:p?w@db:5432/shop",
        "postgresql://a:5432,b:5433/shop?user=me@corp", "postgresql://[::1]:5432/shop?user=me@corp",
        "postgresql://u:p@db?user=me@corp", "postgresql:///shop?host=/run/postgresql",
        "postgresql://db/shop?sslmode=require&options=-c%20a%3Db", "postgresql://db/shop?sslmod=x"})
    EXPECT_EQ(libpq_url(url), url);
}

TEST(LibpqUrl, EncodesAPasswordThatLibpqWouldTakeForAHostOrPort) {
  EXPECT_EQ(libpq_url("postgres://u:#@1@db/shop"), "postgresql://u:#%401@db/shop");
  EXPECT_EQ(libpq_url("postgres://u:a/b@db:1/shop?user=c@d"),
            "postgresql://u:a%2Fb@db:1/shop?user=c@d");
}

TEST(LibpqUrl, NeverWeakensTls) {
  EXPECT_EQ(libpq_url("postgresql+asyncpg://db/x?ssl=verify-full"),
            "postgresql://db/x?sslmode=verify-full");
  EXPECT_EQ(libpq_url("postgres://db/x?sslaccept=strict&sslmode=require"),
            "postgresql://db/x?sslmode=require&sslmode=verify-full");
  EXPECT_EQ(libpq_url("postgres://db/x?sslmode=no-verify"), "postgresql://db/x?sslmode=require");
}

TEST(LibpqUrl, ASchemaAddsNoSetting) {
  EXPECT_EQ(libpq_url("postgres://db/x?schema=a%20-c"),
            "postgresql://db/x?options=-c%20search_path%3D%22%61%5C%20%2d%63%22");
}

}  // namespace
}  // namespace drom::sql
