using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Bench.Scenarios;

/// <summary>Reads the revisions of members.</summary>
internal static class Revisions
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);

    /// <summary>The revision of the member's own state, read by a serializable range of a missing key.</summary>
    public static async Task<long> NewestAsync(GrpcCaller member)
    {
        var request = new RangeRequest { Key = ByteString.CopyFromUtf8("none"), Serializable = true };
        return (await member.CallAsync("/etcdserverpb.KV/Range", request, RangeResponse.Parser)).Header.Revision;
    }

    /// <summary>Waits until a member that is starting has reached a revision.</summary>
    public static async Task WaitForAsync(DnsEndPoint member, long revision, TimeSpan deadline)
    {
        var clock = Stopwatch.StartNew();
        while (clock.Elapsed < deadline)
        {
            try
            {
                using GrpcCaller caller = await GrpcCaller.ConnectAsync(member);
                while (clock.Elapsed < deadline)
                {
                    if (await NewestAsync(caller) >= revision)
                    {
                        return;
                    }
                    await Task.Delay(PollInterval);
                }
            }
            catch (Exception e) when (e is SocketException or IOException or TimeoutException)
            {
                await Task.Delay(PollInterval); // the member does not listen or respond yet
            }
        }
        throw new TimeoutException($"the member has not reached revision {revision} after {deadline.TotalMinutes} minutes");
    }
}
