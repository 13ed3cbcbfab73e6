using Google.Protobuf.Reflection;
using WebEtcd.Node.Metrics;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Tests.Metrics;

public sealed class ApplyMeterTests
{
    private static readonly int[] BesideARequest = [InternalRaftRequest.HeaderFieldNumber, InternalRaftRequest.RunStepFieldNumber];

    [Fact]
    public void Each_kind_of_request_has_its_line() => Assert.Equal(
        InternalRaftRequest.Descriptor.Fields.InFieldNumberOrder()
            .Where(field => field.FieldType == FieldType.Message && !BesideARequest.Contains(field.FieldNumber))
            .Select(field => field.PropertyName)
            .Order(StringComparer.Ordinal),
        ApplyMeter.Kinds.Select(kind => kind.Name).Order(StringComparer.Ordinal));
}
