using System.Buffers;
using System.Text.Json;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Rest;

/// <summary>
/// <c>/api/v1/follow</c>: how this cluster follows another one (GET), and with POST <c>follow/compare</c>, <c>follow/take-over</c> and <c>follow/return</c>. While
/// authentication is on, the caller must be signed in, and for POST have the role root.
/// </summary>
internal sealed class FollowRoutes(ICallerService callers, IFollowService? follow = null)
{
    private const string LinesOfJson = "application/x-ndjson; charset=utf-8";

    public async Task ReadAsync(RestCall call)
    {
        call.Query.AllowParameters();
        if (call.Key.Length > 0)
        {
            throw UnknownAction();
        }

        await callers.RequireSignInAsync(call.Context);

        FollowStatus status = RequireFollowing().Current;
        await JsonResponse.WriteAsync(call.Http, StatusCodes.Status200OK, json => Write(json, status));
    }

    public async Task RunAsync(RestCall call)
    {
        IFollowService service = RequireFollowing();
        switch (System.Text.Encoding.UTF8.GetString(call.Key))
        {
            case "compare":
                call.Query.AllowParameters();
                HistoryComparison comparison = await service.CompareAsync(call.Context);
                await JsonResponse.WriteAsync(call.Http, StatusCodes.Status200OK, json => Write(json, comparison));
                break;
            case "return":
                call.Query.AllowParameters();
                await service.ReturnToSourceAsync(call.Context);
                await JsonResponse.WriteAsync(call.Http, StatusCodes.Status200OK, json => Write(json, service.Current));
                break;
            case "take-over":
                call.Query.AllowParameters("dryRun", "fence", "withoutSource");
                await TakeOverAsync(service, call);
                break;
            default:
                throw UnknownAction();
        }
    }

    /// <summary>Writes each step on a line as soon as it begins or ends.</summary>
    private static async Task TakeOverAsync(IFollowService service, RestCall call)
    {
        TakeOverOptions options = new(call.Query.GetFlag("dryRun"), call.Query.GetFlag("fence"), call.Query.GetFlag("withoutSource"));
        HttpResponse response = call.Http.Response;
        ArrayBufferWriter<byte> line = new();
        await foreach (TakeOverStep step in service.TakeOverAsync(options, call.Context))
        {
            if (!response.HasStarted)
            {
                response.ContentType = LinesOfJson;
                SafeHeaders.Add(response.Headers);
            }

            line.ResetWrittenCount();
            using (Utf8JsonWriter json = new(line, JsonResponse.Options))
            {
                json.WriteStartObject();
                json.WriteString("step", step.Name);
                json.WriteString("state", WordOf(step.State));
                json.WriteString("detail", step.Detail);
                json.WriteEndObject();
            }

            line.Write("\n"u8);
            await response.Body.WriteAsync(line.WrittenMemory, call.Context.Cancellation);
            await response.Body.FlushAsync(call.Context.Cancellation);
        }
    }

    private static void Write(Utf8JsonWriter json, FollowStatus status)
    {
        json.WriteStartObject();
        json.WriteString("phase", WordOf(status.Phase));
        json.WriteString("source", status.Source);
        json.WriteNumber("revision", status.Revision);
        json.WriteNumber("sourceRevision", status.SourceRevision);
        json.WriteNumber("lag", status.Lag);
        if (status.SourceSeenAt is { } seenAt)
        {
            json.WriteString("sourceSeenAt", seenAt);
        }

        if (status.CopiedShare is { } share)
        {
            json.WriteNumber("copiedShare", share);
        }

        json.WriteNumber("sourceWritesPerSecond", status.SourceWritesPerSecond);
        if (status.LastComparison is { } comparison)
        {
            json.WritePropertyName("lastComparison");
            Write(json, comparison);
        }

        if (status.Problem is { } problem)
        {
            json.WriteString("problem", problem);
        }

        json.WriteBoolean("otherHistory", status.HasOtherHistory);

        json.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter json, HistoryComparison comparison)
    {
        json.WriteStartObject();
        json.WriteBoolean("equal", comparison.AreEqual);
        json.WriteNumber("revision", comparison.Revision);
        json.WriteNumber("sourceHash", comparison.SourceHash);
        json.WriteNumber("ownHash", comparison.OwnHash);
        json.WriteString("at", comparison.At);
        json.WriteEndObject();
    }

    private static string WordOf<T>(T value)
        where T : struct, Enum => JsonNamingPolicy.KebabCaseLower.ConvertName(value.ToString());

    private static ProblemException UnknownAction() => new(404, "no_such_path", $"Below {UndecodedPath.Root}/follow there are compare, take-over and return, all with POST.");

    private IFollowService RequireFollowing() => follow ?? throw new ProblemException(404, "not_following", "This node was started without --follow: it follows no other cluster.");
}
