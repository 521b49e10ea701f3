"""influxdb1_client.py HOST PORT USER PASSWORD: PyPI's `influxdb` writes and reads. It has its own environment, which CI does not install."""

import sys

from influxdb import InfluxDBClient

host, port, user, password = sys.argv[1:]
client = InfluxDBClient(host, int(port), user, password, "plant")
client.create_database("plant")
fields = [{"temp": n / 7, "count": n, "on": n % 2 == 0, "note": f'<é"{n}>'} for n in range(2000)]
client.write_points([{"measurement": "m", "time": n, "fields": each} for n, each in enumerate(fields)], "s", tags={"room": "a b"})
expected = [{"time": n, "room": "a b", **each} for n, each in enumerate(fields)]
assert list(client.query("SELECT * FROM m", epoch="s").get_points()) == expected
assert [point for chunk in client.query("SELECT * FROM m", epoch="s", chunked=True, chunk_size=300) for point in chunk.get_points()] == expected
results = client.query("SELECT max(count) FROM m WHERE room = $room; SELECT * FROM missing", bind_params={"room": "a b"}, method="POST")
assert [list(result.get_points()) for result in results] == [[{"time": "1970-01-01T00:33:19Z", "max": 1999}], []]
assert client.get_list_measurements() == [{"name": "m"}] and client.get_list_series() == ["m,room=a\\ b"]
