using System.Text.Json;
using WebEtcd.Dashboard.Repeats;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Api.Rest;

/// <summary><c>GET /api/v1/busiest[/PREFIX]</c>: the keys, folders and clients that write most, as on the Busiest page.</summary>
internal sealed class BusiestRoute(IBusiestService busiest, IKeyValueService keys, IKeyBrowserService browser)
{
    public async Task HandleAsync(RestCall call)
    {
        BusiestQuery query = QueryOf(call);
        BusiestReport report = await busiest.ReadAsync(query, call.Context);
        List<Repeat?> repeats = await ReadRepeatsAsync(report, call.Context);
        await JsonResponse.WriteAsync(call.Http, StatusCodes.Status200OK, json => Write(json, query, report, repeats));
    }

    private static BusiestQuery QueryOf(RestCall call)
    {
        call.AllowParameters("period", "by", "limit", "user", "address", "client", "namespace");
        QueryParameters parameters = call.Query;
        BusiestPeriod period = BusiestWords.PeriodOf(parameters.GetText("period") ?? "1m")
            ?? throw QueryParameters.Invalid("period", "must be 10s, 1m, 10m or 1h");
        BusiestOrder order = BusiestWords.OrderOf(parameters.GetText("by") ?? "writes")
            ?? throw QueryParameters.Invalid("by", "must be writes, bytes or growth");
        return new BusiestQuery(period, order, (int)(parameters.GetNumber("limit", 1, BusiestQuery.MaxLimit) ?? 10))
        {
            Prefix = call.Key,
            Origin = new OriginFilter(parameters.GetText("user"), parameters.GetText("address"), Client: parameters.GetText("client")),
            Namespace = parameters.GetText("namespace"),
        };
    }

    private static void Write(Utf8JsonWriter json, BusiestQuery query, BusiestReport report, List<Repeat?> repeats)
    {
        json.WriteStartObject();
        json.WriteString("by", BusiestWords.Of(query.Order));
        json.WriteNumber("seconds", Math.Round(report.Duration.TotalSeconds, 1));
        json.WriteBoolean("estimated", report.IsEstimated);
        WriteLoad(json, report.Total);
        WriteList(json, "keys", report.Keys.Index(), row => WriteKey(json, row.Item, repeats.ElementAtOrDefault(row.Index)));
        WriteList(json, "folders", report.Folders, folder =>
        {
            json.WriteBytes("folder", folder.Folder.Span);
            WriteLoad(json, folder.Load);
        });
        WriteList(json, "clients", report.Clients, client =>
        {
            WriteClient(json, client.Client);
            WriteLoad(json, client.Load);
        });
        WriteList(json, "kinds", report.Kinds, kind =>
        {
            json.WriteString("kind", kind.Kind);
            json.WriteBytes("folder", kind.Folder.Span);
            WriteLoad(json, kind.Load);
        });
        WriteList(json, "namespaces", report.Namespaces, objects =>
        {
            json.WriteString("namespace", objects.Namespace);
            WriteLoad(json, objects.Load);
        });
        json.WriteEndObject();
    }

    private static void WriteList<T>(Utf8JsonWriter json, string name, IEnumerable<T> rows, Action<T> writeMembers)
    {
        json.WriteStartArray(name);
        foreach (T row in rows)
        {
            json.WriteStartObject();
            writeMembers(row);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static void WriteKey(Utf8JsonWriter json, BusyKey key, Repeat? repeat)
    {
        json.WriteBytes("key", key.Key.Span);
        if (key.IsCut)
        {
            json.WriteBoolean("cut", true);
        }

        WriteLoad(json, key.Load);
        json.WriteNumber("clients", key.ClientCount);
        WriteClient(json, key.Client);
        if (repeat?.Controller is { } controller)
        {
            json.WriteString("probableController", controller);
        }

        if (repeat is { Versions: > 1 })
        {
            json.WriteStartObject("repeat");
            json.WriteNumber("versions", repeat.Versions);
            json.WriteBoolean("unchanged", repeat.IsUnchanged);
            json.WriteNumber("fieldCount", repeat.FieldCount);
            json.WriteStartArray("fields");
            foreach (string field in repeat.Fields)
            {
                json.WriteStringValue(field);
            }

            json.WriteEndArray();
            json.WriteEndObject();
        }
    }

    private static void WriteClient(Utf8JsonWriter json, ChangeOrigin client)
    {
        json.WriteString("user", client.User);
        json.WriteString("address", client.Address);
        json.WriteString("way", ChangeWords.Of(client.Way));
        json.WriteString("client", client.Client);
        if (client.Token.Length > 0)
        {
            json.WriteString("token", client.Token);
        }
    }

    private static void WriteLoad(Utf8JsonWriter json, WriteLoad load)
    {
        json.WriteNumber("writes", load.Writes);
        json.WriteNumber("bytes", load.Bytes);
        json.WriteNumber("growth", load.GrowthBytes);
    }

    private async Task<List<Repeat?>> ReadRepeatsAsync(BusiestReport report, CallContext context)
    {
        var reader = new RepeatReader(keys, browser);
        List<Repeat?> repeats = [];
        try
        {
            foreach (BusyKey key in report.Keys.Take(RepeatReader.MaxKeys))
            {
                repeats.Add(key.IsCut ? null : await reader.ReadAsync(key.Key, context));
            }
        }
        catch (EtcdException error) when (error.Error.Code is StatusCode.Unavailable or StatusCode.ResourceExhausted)
        {
            // The counts are useful without the repeats, most of all in an overloaded cluster.
        }

        return repeats;
    }
}
