"""A service as it was written for nebis-django 0.6.0. Usage: django_user.py write|verify PORT"""
import json
import sys
import threading
from datetime import timedelta
from pathlib import Path

from django.conf import settings
from django.core.management import call_command
from django.core.servers.basehttp import run
from django.core.wsgi import get_wsgi_application
from django.db import connection, transaction
from django.http import HttpRequest, HttpResponse, JsonResponse
from django.urls import path

MODE, PORT = sys.argv[1:]
settings.configure(
    ALLOWED_HOSTS=["*"], ROOT_URLCONF=__name__, USE_I18N=False,
    INSTALLED_APPS=["nebis_django"], MIDDLEWARE=["nebis_django.ReceiptMiddleware"],
    NEBIS_RECEIPTS_RETENTION=timedelta(days=50 * 365),  # the recorded receipts must not expire
    DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres", "ATOMIC_REQUESTS": True}})


def hang_at(point: str, order: str) -> None:
    if MODE == "write" and order.endswith(point):
        Path(f"django.{order}").touch()
        threading.Event().wait()


def book(request: HttpRequest) -> HttpResponse:
    order = json.loads(request.body)["order"]
    with connection.cursor() as cursor:
        cursor.execute("INSERT INTO entry VALUES (%s)", [order])
    if MODE == "write" and order == "failed":
        return HttpResponse(status=500)
    hang_at("before-commit", order)
    transaction.on_commit(lambda: hang_at("after-commit", order))
    return JsonResponse({"order": order, "mode": MODE}, status=201)


urlpatterns = [path("django", book)]
application = get_wsgi_application()
call_command("migrate", verbosity=0)
run("127.0.0.1", int(PORT), application, threading=True)
