using WebEtcd.Logic.Cluster;

namespace WebEtcd.Logic.Tests.Cluster;

public sealed class ShortNamesTests
{
    private const string Domain = ".eu-west-1.compute.internal";

    [Theory]
    [InlineData("n1 n2", "n1 n2", "n1 n2")]
    [InlineData("a-etcd b-etcd", "a-etcd b-etcd", "a-etcd b-etcd")]
    [InlineData("prod-webetcd-0 prod-webetcd-1", "0 1", "prod-webetcd-0 prod-webetcd-1")]
    [InlineData("production-webetcd-10 production-webetcd-11", "10 11", "…webetcd-10 …webetcd-11")]
    [InlineData("a-etcd-production b-etcd-production", "a b", "a-etcd… b-etcd…")]
    [InlineData($"ip-10-0-1-17{Domain} ip-10-0-2-17{Domain}", "1 2", "ip-10-0-1-17 ip-10-0-2-17")]
    [InlineData($"ip-10-0-1-17{Domain} ip-10-0-2-33{Domain}", "1-17 2-33", "ip-10-0-1-17 ip-10-0-2-33")]
    [InlineData($"ip-10-0-1-17{Domain}", "17", "ip-10-0-1-17")]
    [InlineData("a-very-long-name x", "a-very… x", "a-very-long-n… x")]
    [InlineData("webetcdnode1 webetcdnode2", "web…de1 web…de2", "webetcdnode1 webetcdnode2")]
    public void Names_are_shortened_to_what_differs(string names, string inCircles, string labels)
    {
        string[] all = names.Split(' ');
        Assert.Equal(inCircles, string.Join(' ', all.Select(name => ShortNames.Of(name, all))));
        Assert.Equal(labels, string.Join(' ', all.Select(name => ShortNames.LabelOf(name, all))));
    }

    [Fact]
    public void No_two_members_look_alike()
    {
        string[] words = ["a", "prod", "webetcd", "0", "10", "-", "-", ".", "_", "internal", "😀"];
        for (int seed = 0; seed < 2000; seed++)
        {
            Random random = new(seed);
            string Text(int most) => string.Concat(random.GetItems(words, random.Next(most)));
            (string start, string end) = (Text(6), Text(6));
            string[] all = [.. Enumerable.Range(0, random.Next(1, 8)).Select(_ => start + Text(5) + end).Where(name => name.Length > 0).Distinct()];
            foreach ((int length, string[] shown) in new (int, string[])[]
            {
                (7, [.. all.Select(name => ShortNames.Of(name, all))]), (14, [.. all.Select(name => ShortNames.LabelOf(name, all))]),
            })
            {
                bool isRight = shown.Distinct().Count() == all.Length && shown.All(name => name.Length > 0 && name.Length <= length);
                Assert.True(isRight, $"seed {seed}: {string.Join(' ', all)} became {string.Join(' ', shown)}");
            }
        }
    }
}
