// Apache Kafka makes the controller's min.insync.replicas the default of the cluster. kq does
// not, so a migrated cluster can lose that protection.

/**
 * A line for the start and `kq doctor`; none if the controllers do not raise the setting.
 *
 * @param brokerIds The brokers that do not set it.
 */
export function controllerMinIsrWarnings(
  controllerMinIsr: number,
  brokerIds: readonly number[],
): string[] {
  if (controllerMinIsr <= 1 || brokerIds.length === 0) return [];
  const setting = `min.insync.replicas=${controllerMinIsr}`;
  return [
    `a controller sets ${setting}, which kq does not copy to the brokers, so the default is 1 on broker ${
      brokerIds.join(", ")
    }; ` +
    `to apply it, run kq config set broker default ${setting}`,
  ];
}
