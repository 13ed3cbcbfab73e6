using System.Collections.Specialized;
using System.Net;
using System.Text.Json;
using System.Web;
using WebEtcd.Cli;
using WebEtcd.Node.Api.Rest;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Shared.Copies;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>The client port of a pod. The member answers with the product's code and JSON, and the world goes on meanwhile.</summary>
/// <param name="pod">Null if the address leads nowhere.</param>
internal sealed class SimulatedRoutes(SimulatedDoctor doctor, Pod? pod) : IMemberRoutes
{
    public Task<JsonElement> ReadAsync(string route, string? login, CancellationToken cancellation)
    {
        if (pod?.Host.Life is { } life)
        {
            NameValueCollection query = HttpUtility.ParseQueryString(route.Split('?')[1]);
            long[] revisions = [.. query["revisions"]!.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(long.Parse)];
            CopyListing listing = Ask(pod, life, bool.Parse(query["backups"]!), revisions);
            return Task.FromResult(JsonSerializer.SerializeToElement(CopyRoute.BodyOf(listing), RestJson.Of<CopyListBody>()));
        }

        if (pod?.Host.Applicant is not ApplicantProcess { Reason: not null })
        {
            throw new HttpRequestException("connection refused");
        }

        string empty = pod.Volume.ClusterId == 0 ? "true" : "false";
        string url = HostAddresses.UrlOf(pod.HostName);
        return route == "findings"
            ? Task.FromResult(JsonElement.Parse($$"""{"member":"{{pod.Name}}","empty":{{empty}},"peerUrls":["{{url}}"]}"""))
            : throw new HttpRequestException("it waits", inner: null, HttpStatusCode.ServiceUnavailable);
    }

    public Task<string> ReadReleaseAsync(CancellationToken cancellation) => Task.FromResult("");

    public void Dispose()
    {
    }

    private CopyListing Ask(Pod asked, MemberLife life, bool readsBackups, long[] revisions)
    {
        DrillWorld world = doctor.World;
        long endUs = world.Scheduler.NowUs + (long)(readsBackups ? CopyReader.BackupTimeout : DoctorRemote.AnswerTimeout).TotalMicroseconds;
        Task<CopyListing>? answer = null;
        try
        {
            life.Enter(() => life.Threads.Run(() => answer = world.CopiesOf(asked).ListAsync(readsBackups, revisions, CancellationToken.None)));
            while (answer is { IsCompleted: false } && !life.IsOver && world.Scheduler.RunNext(endUs))
            {
            }
        }
        catch (Exception violation) when (DoctorRemote.IsFailure(violation))
        {
            // doctor would take it for a failed request.
            throw new AggregateException(violation);
        }

        // While its raft thread waits for the disk, a simulated member already has the state after that wait, which must not be seen.
        if (answer is not { IsCompleted: true } || life.BusyUntilUs > endUs)
        {
            throw life.IsOver ? new HttpRequestException("connection reset") : new OperationCanceledException();
        }

        CopyListing listing = answer.Result;
        CopyListing saved = listing with { Copies = [.. listing.Copies.Skip(1)] };
        saved = readsBackups ? world.Plant.BackupsOf(saved, doctor.Tool, revisions) : saved;
        return saved with { Copies = [doctor.AsOfPod(asked, listing.Copies[0]), .. saved.Copies] };
    }
}
