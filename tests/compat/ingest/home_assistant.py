"""Home Assistant, imitated with the library that its InfluxDB integration uses. The setup is read from the manual's recipe."""

import datetime
import shlex
from typing import Any

from devices import RECIPES
from influxdb_client import InfluxDBClient
from influxdb_client.client.write_api import SYNCHRONOUS
from keyspace_retention import limits
from kit import Server
from suite import done, test


def block(language: str) -> str:
    return RECIPES.read_text().partition("## Home Assistant")[2].partition(f"```{language}\n")[2].partition("```")[0]


def event(measurement: str, entity: str, time: datetime.datetime, **fields: float | str) -> dict[str, Any]:
    domain, name = entity.split(".")
    return {"measurement": measurement, "tags": {"domain": domain, "entity_id": name}, "time": time, "fields": fields}


@test
def home_assistant_recipe() -> None:
    """With the manual's recipe, Home Assistant's probe succeeds, its states can be charted, and its tables keep a year."""
    settings = dict(line.strip().split(": ") for line in block("yaml").splitlines()[1:])
    bucket, unitless = settings["bucket"], settings["default_measurement"]
    now = datetime.datetime.now(datetime.UTC)
    earlier = now - datetime.timedelta(days=364)
    with Server(passwords=True) as node:
        node.rows(block("cql"))
        token = done(node.command(*shlex.split(block("sh"))[1:])).out.strip()
        with InfluxDBClient(f"https://{node.host}:{node.http_port}", token, org=settings["organization"], ssl_ca_cert=str(node.ca)) as client:
            writer = client.write_api(SYNCHRONOUS)
            writer.write(bucket, record=b"")
            writer.write(bucket, record=[
                event("°C", "sensor.kitchen", earlier, value=21.0, friendly_name_str="Küche, oben", device_class_str="temperature"),
                event("%", "sensor.humidity", now, value=48.0, state_class_str="measurement"),
                event(unitless, "light.desk", earlier, state="off", value=0.0, brightness_str="None")])
            writer.write(bucket, record=[
                event("°C", "sensor.kitchen", now, value=21.5, friendly_name_str="Küche, oben"),
                event(unitless, "light.desk", now, state="on", value=1.0, brightness=180.0, rgb_color_str="(255, 167, 87)"),
                event(unitless, "weather.home", now, state="rainy", temperature=4.5)])
        assert node.chart('hass."__C_34c774a5"', "value", series="domain=sensor,entity_id=kitchen") == [21, 21.5]
        assert node.chart('hass."__89ac406a"', "value", series="domain=sensor,entity_id=humidity") == [48]
        assert node.chart("hass.state", "value", series="domain=light,entity_id=desk") == [0, 1]
        assert node.values('SELECT friendly_name_str FROM hass."__C_34c774a5"') == [("Küche, oben",)] * 2
        assert sorted(node.values("SELECT state, brightness, brightness_str FROM hass.state")) == [
            ("off", None, "None"), ("on", 180, None), ("rainy", None, None)]
        assert limits(node, bucket) == {"__C_34c774a5": 365, "__89ac406a": 365, "state": 365}
        assert "°C" in done(node.command("tables")).out
