"""A service as it was written for the watching form of nebis-django 0.7.0. Usage: django_user.py write|verify PORT"""
import json
import sys
import time
from datetime import timedelta
from pathlib import Path

from django.conf import settings
from django.core.servers.basehttp import run
from django.core.wsgi import get_wsgi_application
from django.db import connection, transaction
from django.http import HttpRequest, HttpResponse, JsonResponse
from django.urls import path
from nebis_django import effects

MODE, PORT = sys.argv[1:]
settings.configure(
    ALLOWED_HOSTS=["*"], ROOT_URLCONF=__name__, USE_I18N=False, MIDDLEWARE=["nebis_django.WatchingMiddleware"],
    NEBIS_RECEIPTS_RETENTION=timedelta(days=50 * 365),  # the recorded receipts must not expire
    DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres"}})


def stops_at(point: str, order: str) -> bool:
    """An order that stops at this point creates a file, and waits until that is removed."""
    if MODE != "write" or not order.endswith(point):
        return False
    file = Path(f"django.{order}")
    file.touch()
    while file.exists():
        time.sleep(0.05)
    return True


@effects("database")
def book(request: HttpRequest) -> HttpResponse:
    order = json.loads(request.body)["order"]
    if stops_at("before-write", order):
        return HttpResponse(status=429)
    with transaction.atomic(), connection.cursor() as cursor:
        cursor.execute("INSERT INTO entry VALUES (%s)", [order])
        stops_at("before-commit", order)
    stops_at("after-commit", order)
    return JsonResponse({"mode": MODE}, status=429 if order.startswith("limited") and MODE == "write" else 201)


urlpatterns = [path("django", book)]
run("127.0.0.1", int(PORT), get_wsgi_application(), threading=True)
