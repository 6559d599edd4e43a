import dj_database_url

SECRET_KEY = "this example signs nothing"
ALLOWED_HOSTS = ["localhost", "127.0.0.1"]
INSTALLED_APPS = ["outbox", "shop"]
ROOT_URLCONF = "shop.views"
DATABASES = {"default": dj_database_url.config()}
DEFAULT_AUTO_FIELD = "django.db.models.BigAutoField"
