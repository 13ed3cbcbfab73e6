using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Clients;

/// <summary>
/// Many clients that read and write at all members, without waiting for each other. So reads overlap, and a member that is cut off gets
/// reads after each write of the others.
/// </summary>
internal sealed class Crowd(SimulatedWorld world, RequestMaker requests, int number)
{
    private const int PutPercent = 20;

    private static readonly ByteString s_key = ByteString.CopyFromUtf8("k0");

    public void RunWhile(Func<bool> goesOn) => world.Scheduler.Every(world.Settings.CrowdEveryUs, () =>
    {
        IMessage request = world.Scheduler.Chance(PutPercent) ? requests.Put() : new RangeRequest { Key = s_key };
        Writer.Ask(world, number, world.Scheduler.OneOf([.. world.Members.Values]), request, static _ => { });
        return goesOn();
    });
}
