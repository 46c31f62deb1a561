"""Posts an order to each URL with requests. urllib3 retries it."""
import sys

import requests
from urllib3.util import Retry

session = requests.Session()
session.mount("http://", requests.adapters.HTTPAdapter(max_retries=Retry(total=3, allowed_methods=["POST"])))
for url in sys.argv[1:]:
    response = session.post(url, json={"item": "tea"}, headers={"Idempotency-Key": "k1"})
    print(response.text, response.status_code, response.headers.get("Idempotency-Replayed"))
