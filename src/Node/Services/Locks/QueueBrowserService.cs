using WebEtcd.Node.Security;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Services.Locks;

/// <summary>Queues of locks and elections, from the leases and the key index of this member.</summary>
internal sealed class QueueBrowserService(StateReader reader, KeyReadBarrier reads, Authorizer authorizer) : IQueueBrowserService
{
    public async ValueTask<QueuePage> ListAsync(QueueQuery query, CallContext context)
    {
        await reads.WaitAsync(context);
        return await authorizer.ReadAsync(
            context,
            (reader, query),
            static (_, state, identity) => state.CheckUser(identity),
            static (read, identity) => read.reader.Browse((read.query, identity), static (browser, arguments) => browser.ListQueues(arguments.query, arguments.identity)));
    }
}
