using System.Text.Json;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Rest;

/// <summary><c>GET /api/v1/findings</c>: the problems that this member has found, as on the Overview page. While authentication is on, the caller must be signed in.</summary>
internal sealed class FindingReader(IClusterObserver cluster, IFindingSource nodeFindings, ICallerService callers, IBackupSchedule? backups = null)
{
    public async Task HandleAsync(RestCall call)
    {
        call.AllowParameters();
        await callers.RequireSignInAsync(call.Context);

        bool showsNames = !callers.IsAuthenticationEnabled || await callers.IsRootAsync(call.Context);
        await JsonResponse.WriteAsync(call.Http, StatusCodes.Status200OK, json => Write(json, showsNames));
    }

    /// <summary>Writes the findings as one object, the most severe first, without the names of keys and clients.</summary>
    public void Write(Utf8JsonWriter json) => Write(json, showsNames: false);

    private void Write(Utf8JsonWriter json, bool showsNames)
    {
        ClusterView view = cluster.Current;
        json.WriteStartObject();
        json.WriteString("member", view.FindServing()?.Name);
        json.WriteString("cluster_id", $"{view.ClusterId:x}");
        if (backups?.State?.Continuous is { } backup)
        {
            json.WriteString("continuous_backup", backup.Loss);
        }

        json.WriteStartArray("findings");
        foreach (Finding finding in ClusterFindings.Of(view, nodeFindings))
        {
            json.WriteStartObject();
            json.WriteString("level", finding.Level.ToString().ToLowerInvariant());
            json.WriteString("topic", finding.Topic.ToString().ToLowerInvariant());
            json.WriteString("title", finding.Title);
            json.WriteString("cause", showsNames ? finding.WithNames().Cause : finding.Cause);
            json.WriteString("next_step", finding.NextStep);
            if (finding.LeaderMove is { } move)
            {
                json.WriteString("command", move.Command);
            }

            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteEndObject();
    }
}
