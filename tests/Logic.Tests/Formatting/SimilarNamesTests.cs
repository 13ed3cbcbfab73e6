using WebEtcd.Logic.Formatting;

namespace WebEtcd.Logic.Tests.Formatting;

public sealed class SimilarNamesTests
{
    [Theory]
    [InlineData("checkout-7d9f8b6c5d-2xk4p checkout-7d9f8b6c5d-5qwrt", "checkout-7d9f8b6c5d-[2xk4p]")]
    [InlineData("prometheus-eu-west-0 prometheus-eu-west-1 prometheus-us-east-0", "prometheus-[eu]-west-[0]")]
    [InlineData("ip-10-0-1-17.eu-west-1.internal ip-10-0-1-18.eu-west-1.internal", "ip-10-0-1-[17].eu-west-1.internal")]
    [InlineData("postgres-replica postgres-replica-2", "postgres-[replica]")]
    [InlineData("lock-00000000000000000123 lock-00000000000000000124", "lock-0000000000000000012[3]")]
    [InlineData("system:controller:endpoint system:certificates system:controller:endpointslice", "system:[contro]ller:[endpoint]")]
    [InlineData("0b8f6c1e-52d4-4a77-9c0e-1f3a5d7b9e21 7c1d0a9e-52d4-4a77-9c0e-1f3a5d7b9e21", "0b8f6c1e-52d4-4a77-9c0e-1f3a5d7b9e21")]
    [InlineData("max_connections_per_host timeout", "max_connections_per_host")]
    [InlineData("checkout-7d9f8b6c5d-2xk4p", "checkout-7d9f8b6c5d-2xk4p")]
    [InlineData("华东订单服务配置中心一号 华东订单服务配置中心二号", "华东订单服务配置中心[一号]")]
    [InlineData(
        "सेवा-विन्यास-केंद्र-दूसरा सेवा-विन्यास-केंद्र-पहला",
        "सेवा-विन्यास-केंद्र-[दू]सरा")]
    [InlineData("שירות-הזמנות-ראשון שירות-הזמנות-שני", "שירות-הזמנות-ראשון")]
    public void The_words_that_differ_are_kept(string list, string expected)
    {
        string[] names = list.Split(' ');
        IReadOnlyList<NamePiece> pieces = new SimilarNames(names).Split(names[0]);
        Assert.Equal(expected, string.Concat(pieces.Select(piece => piece.IsKept ? $"[{piece.Text}]" : piece.Text)));
    }

    [Fact]
    public void Any_two_names_keep_their_first_difference_and_no_character_is_torn()
    {
        string[] words = ["web", "checkout", "-", "-", ".", "0", "1", "7d9f8b6c5d", "订单", "😀", "😁", " "];
        Random random = new(1);
        for (int round = 0; round < 200; round++)
        {
            string[] names = [.. Enumerable.Range(0, 20).Select(_ => "shared-start" + string.Concat(random.GetItems(words, random.Next(6)))).Distinct()];
            SimilarNames list = new(names);
            foreach (string name in names)
            {
                IReadOnlyList<NamePiece> pieces = list.Split(name);
                Assert.Equal(name, string.Concat(pieces.Select(piece => piece.Text)));
                Assert.DoesNotContain(pieces, piece => char.IsLowSurrogate(piece.Text[0]));
                bool[] isKept = [.. pieces.SelectMany(piece => Enumerable.Repeat(piece.IsKept, piece.Text.Length))];
                foreach (string other in names.Where(other => other != name))
                {
                    int difference = Math.Min(name.AsSpan().CommonPrefixLength(other), name.Length - 1);
                    Assert.True(isKept[difference], $"{name} beside {other}");
                }
            }
        }
    }
}
