using System.Buffers;
using System.Text.Json;
using WebEtcd.Node.Api.Rest.Bodies;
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
        await JsonResponse.WriteAsync(call.Http, new FollowStatusBody(status));
    }

    public async Task RunAsync(RestCall call)
    {
        IFollowService service = RequireFollowing();
        switch (System.Text.Encoding.UTF8.GetString(call.Key))
        {
            case "compare":
                call.Query.AllowParameters();
                HistoryComparison comparison = await service.CompareAsync(call.Context);
                await JsonResponse.WriteAsync(call.Http, new HistoryComparisonBody(comparison));
                break;
            case "return":
                call.Query.AllowParameters();
                await service.ReturnToSourceAsync(call.Context);
                await JsonResponse.WriteAsync(call.Http, new FollowStatusBody(service.Current));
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
                RestJson.Write(json, new TakeOverStepBody(step));
            }

            line.Write("\n"u8);
            await response.Body.WriteAsync(line.WrittenMemory, call.Context.Cancellation);
            await response.Body.FlushAsync(call.Context.Cancellation);
        }
    }

    private static ProblemException UnknownAction() => new(404, "no_such_path", $"Below {UndecodedPath.Root}/follow there are compare, take-over and return, all with POST.");

    private IFollowService RequireFollowing() => follow ?? throw new ProblemException(404, "not_following", "This node was started without --follow: it follows no other cluster.");
}
