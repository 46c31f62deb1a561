"""The routes of `tools/check-receipts --form watching` and of django_watching_test.py. SETTINGS is JSON."""
import asyncio
import contextlib
import contextvars
import json
import os
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta

import django
import pymysql
from asgiref.sync import sync_to_async
from django.conf import settings
from django.core.asgi import get_asgi_application
from django.core.servers import basehttp
from django.core.wsgi import get_wsgi_application
from django.db import DatabaseError, connection, connections, models, transaction
from django.http import HttpResponse, JsonResponse, StreamingHttpResponse
from django.urls import path, re_path
from django.utils.deprecation import MiddlewareMixin
from nebis_django import begin_effect, effects, unwatched
from nebis_django.table import Table, create_statement

pymysql.install_as_MySQLdb()
settings.configure(**{"SECRET_KEY": "test", "ALLOWED_HOSTS": ["*"], "ROOT_URLCONF": __name__, "LOGGING_CONFIG": None,
                      "USE_I18N": False, "MIDDLEWARE": ["nebis_django.WatchingMiddleware", f"{__name__}.Checks"],
                      "NEBIS_RECEIPTS_EFFECTS": {"by-name": "database"},
                      "REST_FRAMEWORK": {"UNAUTHENTICATED_USER": None, "DEFAULT_AUTHENTICATION_CLASSES": []}}
                   | json.loads(os.environ["SETTINGS"]))
django.setup()
from rest_framework import decorators, exceptions, viewsets  # noqa: E402 (it reads the settings)

waiting = {}
seats = threading.Lock()
tasks = set()
OWNER = "owner" if "owner" in settings.DATABASES else "default"  # who may create tables


class Entry(models.Model):
    name = models.CharField(max_length=40)

    class Meta:
        app_label, db_table = "shop", "entry"


class Checks(MiddlewareMixin):
    def process_request(self, request):
        if request.GET.get("write") == "earlier":
            insert(request.GET["name"])
        return HttpResponse(status=401) if request.path.startswith("/check/admin") else None

    def process_view(self, request, *_):
        return HttpResponse(status=429) if "limited" in request.GET else None

    def process_response(self, request, response):
        if "session" in request.GET:
            insert(request.GET["name"])
        return response


def sql(text, using="default"):
    with connections[using].cursor() as cursor:
        cursor.execute(text)
        return list(cursor.fetchall()) if cursor.description else []


def insert(name, using="default"):
    Entry.objects.using(using).create(name=name)


def count(name):
    return Entry.objects.filter(name=name).count()


def fail():
    raise RuntimeError("planned failure")


def act(action, query):
    match action:
        case "fail":
            fail()
        case "wait":
            waiting.setdefault(query["name"], threading.Event()).wait()
        case "rollback":
            transaction.set_rollback(True)
        case "begin-effect":
            begin_effect()
            fail()
        case "unwatched-effect":
            with unwatched():
                begin_effect()
            fail()
        case "lost-effect":
            with ThreadPoolExecutor() as threads:
                threads.submit(begin_effect).result()
            fail()
        case "sql":
            sql(query["sql"])
        case "sql-and-fail":
            sql(query["sql"])
            fail()
        case "caught":
            with contextlib.suppress(DatabaseError):
                insert(None)
        case "timed-out":
            slow = f"INSERT INTO entry (name) SELECT '{query['name']}' FROM (SELECT sleep(1)) AS pause"
            connection.ensure_connection()
            connection.connection._read_timeout = 0.5
            try:
                sql(slow)
            except DatabaseError:
                connection.close()
                if "again" in query:
                    sql(slow)
        case "driver-commit":
            connection.connection.commit()
            fail()
        case "job":
            seen = []
            worker = threading.Thread(target=lambda: (seen.append(count(query["name"])), connection.close()))
            worker.start()
            worker.join()
            assert seen == [1]


def write(query):
    name = query["name"]
    match query.get("write", "transaction"):
        case "transaction":
            with transaction.atomic(durable=not connection.in_atomic_block):
                if "serializable" in query:
                    sql("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE")
                insert(name)
                act(query.get("then"), query)
        case "caught":
            with contextlib.suppress(DatabaseError):
                write(query.dict() | {"write": "transaction"})
        case "stream":
            with connection.cursor() as cursor:
                list(cursor.stream(query["sql"].replace("?", repr(name))))
        case "alone" | "statement":
            insert(name)
        case "invalid":
            insert(None)
        case "exempt":
            with unwatched():
                insert(name)
        case "other-database":
            insert(name, "other")
        case "in-sql":
            sql("BEGIN")
            insert(name)
            sql(query["end"])
        case "manual":
            transaction.set_autocommit(False)
            insert(name)
            (transaction.commit if query["end"] == "COMMIT" else transaction.rollback)()
            transaction.set_autocommit(True)
        case "copy":
            with connection.cursor() as cursor, cursor.copy("COPY entry (name) FROM STDIN") as copy:
                copy.write_row([name])


def entries(request):
    body, query = request.body, request.GET
    write(query)
    act(query.get("after"), query)
    kind = StreamingHttpResponse if query.get("then") == "stream" else HttpResponse
    response = kind([body[:9], body[9:]], "application/octet-stream", int(query.get("status", 201)))
    response["X-Padding"] = "x" * int(query.get("padding", 1))
    if "outcome" in query:
        response["Idempotency-Outcome"] = query["outcome"]
    response.set_cookie("a", "1")
    response.set_cookie("b", "2")
    return response


@effects("database")
async def asynchronous(request):
    return await sync_to_async(entries)(request)


@effects("database")
async def start_task(request):
    async def save_later(name):
        await asyncio.to_thread(waiting.setdefault(name, threading.Event()).wait)
        await Entry.objects.acreate(name=name)

    tasks.add(asyncio.create_task(save_later(request.GET["name"])))
    return HttpResponse(status=201)


@effects("database")
def start_thread(request):
    def save(name, delay):
        time.sleep(delay)
        insert(name)
        connection.close()

    arguments = save, request.GET["name"], float(request.GET["delay"])
    threading.Thread(target=contextvars.copy_context().run, args=arguments).start()
    return HttpResponse(status=201)


@effects("database")
def seat(request):
    with seats, transaction.atomic():
        if count(request.GET["name"]):
            return HttpResponse(status=409)
        time.sleep(0.01)
        insert(request.GET["name"])
    return HttpResponse(status=201)


class Orders(viewsets.ViewSet):
    @effects("database")
    def create(self, request):
        write(request.GET)
        raise exceptions.Throttled


@decorators.api_view(["POST"])
@effects("database")
def api_function(request):
    return entries(request._request)


@effects("database")
def echo(request, rest):
    return JsonResponse({"method": request.method, "path": request.path, "query": request.META["QUERY_STRING"],
                         "headers": [name.lower() for name in request.headers]},
                        headers={"Nebis-Receipt": "application"})


@transaction.non_atomic_requests
def control(request, action):
    name = request.GET.get("name")
    match action:
        case "state":
            return JsonResponse({"rows": count(name), "waiting": name in waiting})
        case "sql":
            return JsonResponse(sql(request.body.decode(), OWNER), safe=False)
        case "release":
            waiting.pop(name).set()
        case "clean-up":
            Table(connection).clean_up(timedelta(hours=1))
        case "reset":
            sql("DELETE FROM nebis_receipt")
    return HttpResponse()


@effects("database")
def catch_all(request):
    return entries(request) if request.method == "PATCH" else HttpResponse(status=404)


urlpatterns = [path("check/entries", effects("database")(entries)), path("check/admin/entries", entries),
               path("check/external", effects("external")(entries)), path("check/undeclared", entries),
               path("check/marked", effects("external", marks_start=True)(entries)),
               path("check/echo/<path:rest>", echo), path("check/<action>", control), path("seat", seat),
               path("by-name", entries, name="by-name"), path("async", asynchronous), path("api", api_function),
               path("task", start_task), path("thread", start_thread),
               path("viewset", Orders.as_view({"post": "create"})), re_path("", catch_all)]

get_application = get_asgi_application if sys.argv[1] == "asgi" else get_wsgi_application
if "entry" not in connections[OWNER].introspection.table_names():
    with connections[OWNER].schema_editor() as editor:
        editor.create_model(Entry)
if OWNER != "default":
    sql(create_statement(connection.vendor), OWNER)
connections.close_all()
if sys.argv[1] == "asgi":
    import uvicorn
    uvicorn.run(get_application(), host="127.0.0.1", port=int(sys.argv[2]), lifespan="off", access_log=False)
else:
    basehttp.WSGIServer.request_queue_size = 64
    basehttp.run("127.0.0.1", int(sys.argv[2]), get_application(), threading=True)
